using System.Security.Cryptography;
using RedisLocking.Scripting;
using StackExchange.Redis;

namespace RedisLocking.Idempotency;

/// <summary>Stores answers beside the locks of their requests. A record has the hash slot of its lock.</summary>
internal sealed class RedisAnswerStore(ScriptRunner runner, TimeSpan operationDeadline) : IAnswerStore
{
    private static readonly RedisScript Begin = RedisScript.Load("Idempotency/begin.lua");
    private static readonly RedisScript Keep = RedisScript.Load("Idempotency/keep.lua");
    private static readonly RedisScript Find = RedisScript.Load("Idempotency/find.lua");

    private readonly ScriptResender _resender = new(runner, operationDeadline);
    private readonly byte[] _writer = RandomNumberGenerator.GetBytes(8);
    private long _calls;

    public async ValueTask<AnswerRecord> BeginAsync(LockName name, FencingToken token, ReadOnlyMemory<byte> request, TimeSpan keepFor, CancellationToken cancellationToken = default)
    {
        var record = await RunAsync(Begin, name, [token.Value, request, Milliseconds(keepFor)], cancellationToken).ConfigureAwait(false);
        return Read(name, (RedisValue[])record!)!;
    }

    public async ValueTask<AnswerRecord?> FindAsync(LockName name, CancellationToken cancellationToken = default)
    {
        var record = await RunAsync(Find, name, [], cancellationToken).ConfigureAwait(false);
        return Read(name, (RedisValue[])record!);
    }

    public async ValueTask<bool> KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(answer);
        RedisValue[] arguments = [answer.Token.Value, answer.Request, Milliseconds(answer.KeepFor), answer.Answer, _writer, Interlocked.Increment(ref _calls)];
        return (long)await RunAsync(Keep, answer.Name, arguments, cancellationToken).ConfigureAwait(false) == 1;
    }

    private RedisKey KeyOf(LockName name) => runner.Keys.Of(name).Answer;

    private static long Milliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    private async Task<RedisResult> RunAsync(RedisScript script, LockName name, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        try
        {
            return await _resender.CreateCall(script, KeyOf(name)).RunAsync(arguments, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreFailure failure)
        {
            throw new LockUnavailableException(name, $"The answer of '{name}' could not be read or stored: {failure.Message}.", failure);
        }
    }

    private static AnswerRecord? Read(LockName name, RedisValue[] record)
    {
        if (record is not [var token, var request, var answer])
            throw new LockUnavailableException(name, $"The record of '{name}' has another format.");
        return token.IsNull ? null : new AnswerRecord(new FencingToken((long)token), (byte[])request!, answer.IsNull ? default(ReadOnlyMemory<byte>?) : (byte[])answer!);
    }
}
