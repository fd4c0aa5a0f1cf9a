using RedisLocking.Connections;
using RESPite.Messages;
using StackExchange.Redis;
using StackExchange.Redis.Protocol;

namespace RedisLocking.Scripting;

/// <summary>Represents a command for the primary whose reply is received without the thread pool.</summary>
/// <param name="Name">The name of the command.</param>
/// <param name="Keys">The keys, which precede the arguments and select the node of a Cluster.</param>
/// <param name="Arguments">The other arguments.</param>
/// <param name="Script">The text for <c>EVAL</c> or the hash for <c>EVALSHA</c>. Null for other commands.</param>
internal readonly record struct ClientCommand(string Name, RedisKey[] Keys, RedisValue[] Arguments, string? Script = null)
{
    /// <summary>Creates a command that sends the text of a script, which the server also caches.</summary>
    public static ClientCommand Eval(string text, RedisKey[] keys, RedisValue[] arguments) => new("EVAL", keys, arguments, text);

    /// <summary>Sends the command, and returns a <see cref="ReaderTask"/>. The keys and arguments are copied before this method returns.</summary>
    public Task<RedisResult> SendAsync(IConnectionMultiplexer client)
    {
        if (client is ICommandReceiver receiver)
            return receiver.ReceiveAsync(this);
        if (Script is not null && ReplicaGuard.FindRejection(client) is { } rejection)
            return Task.FromException<RedisResult>(rejection);

        var context = (RespContext)client.GetDatabase().Context;
        var request = context.Compose(Name, $"");
        if (Script is not null)
        {
            request.AppendFormatted(Script);
            request.AppendFormatted(Keys.Length);
        }

        request.AppendFormatted(Keys.AsSpan());
        request.AppendFormatted(Arguments.AsSpan());
        var frame = request.Complete();
        return context.SendAsync(ref frame, ScriptRunner.OnPrimary, ResultHandler.Instance).AsReaderTask();
    }

    private sealed class ResultHandler : IRespHandler<RedisResult>
    {
        public static readonly ResultHandler Instance = new();

        public RedisResult Parse(ref RespReader reader) => reader.ReadRedisResult();
    }
}
