using StackExchange.Redis;

namespace RedisLocking.Idempotency;

/// <summary>The values of a record, as <c>Idempotency/record.lua</c> takes and returns them.</summary>
internal static class RecordFormat
{
    public static long Milliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    /// <summary>Returns null if there is no record.</summary>
    public static AnswerRecord? Read(LockName name, RedisResult record)
    {
        if ((RedisValue[]?)record is not [var token, var request, var answer])
            throw new LockUnavailableException(name, $"The record of '{name}' has another format.");
        var stored = answer.IsNull ? default(ReadOnlyMemory<byte>?) : (byte[])answer!;
        return token.IsNull ? null : new AnswerRecord(new FencingToken((long)token), (byte[])request!, stored);
    }
}
