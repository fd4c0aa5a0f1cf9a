using System.Runtime.CompilerServices;
using RedisLocking.Connections;
using RedisLocking.Core.Threads;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Represents one run of a script on a client. The script is identified by its hash, and its text is sent only if the server doesn't have it. That
/// happens after a restart, a failover or a SCRIPT FLUSH, or if Redis 7.4 or later has evicted the script.
/// </summary>
internal readonly struct ScriptEvaluation(ScriptRunner runner, IConnectionMultiplexer client, ServerScript script, RedisKey[] keys, RedisValue[] arguments)
{
    /// <summary>Sends the script, and returns a task whose continuations never run on the reader thread.</summary>
    /// <inheritdoc cref="ReceiveAsync"/>
    public Task<RedisResult> SendAsync(TimeSpan deadline, RedisCall? call = null)
    {
        // A blocked thread receives its replies itself, and an application-managed client might read on the thread pool.
        var onReader = runner.Connection.OwnsClient && BlockedThread.Current is null;
        var received = ReceiveAsync(onReader, deadline, call);
        return onReader ? received.AsReaderTask() : received.AsTask();
    }

    /// <summary>Sends the script, and completes on the thread that receives the reply.</summary>
    /// <param name="onReader">Whether the reply is received on the client's reader thread (see <see cref="ReplyAwaitable"/>).</param>
    /// <param name="deadline">The time after which the script's text is no longer sent.</param>
    /// <param name="call">The call whose deadline applies instead, because it can be extended.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<RedisResult> ReceiveAsync(bool onReader, TimeSpan deadline, RedisCall? call = null)
    {
        try
        {
            var callByHash = new ClientCommand("EVALSHA", keys, arguments, script.Hash).SendAsync(client);
            return await new ReplyAwaitable(callByHash, onReader);
        }
        catch (RedisServerException error) when (ServerErrors.IsUnknownScript(error))
        {
            runner.ThrowIfLate(runner.Clock.Now, call?.Deadline ?? deadline);
            return await new ReplyAwaitable(SendTextAsync(), onReader);
        }
    }

    /// <summary>Sends the script's text, which the server also caches.</summary>
    public Task<RedisResult> SendTextAsync() => ClientCommand.Eval(script.Text, keys, arguments).SendAsync(client);
}
