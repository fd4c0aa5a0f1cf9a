using StackExchange.Redis;

namespace RedisLocking.Idempotency;

/// <summary>Converts the values of an idempotency record to and from the format of <c>Idempotency/record.lua</c>.</summary>
internal static class RecordFormat
{
    public static long ToMilliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    /// <summary>Parses a record. Returns null if it doesn't exist.</summary>
    public static AnswerRecord? Read(LockName name, RedisResult record)
    {
        if ((RedisValue[]?)record is not [var token, var request, var response])
            throw new LockUnavailableException(name, $"The record of '{name}' has an unexpected format.");
        var stored = response.IsNull ? default(ReadOnlyMemory<byte>?) : (byte[])response!;
        return token.IsNull ? null : new AnswerRecord(new FencingToken((long)token), (byte[])request!, stored);
    }
}
