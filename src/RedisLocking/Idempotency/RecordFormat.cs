using StackExchange.Redis;

namespace RedisLocking.Idempotency;

/// <summary>Converts the values of an idempotency record to and from the format of <c>Idempotency/record.lua</c>.</summary>
internal static class RecordFormat
{
    public static long ToMilliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    /// <summary>Parses a record, which has the form <c>[fencing token, request, response]</c>. Returns null if it doesn't exist.</summary>
    public static AnswerRecord? Read(LockName name, RedisResult record)
    {
        if ((RedisValue[]?)record is not [var token, var request, var response])
            throw new LockUnavailableException(name, $"The record of '{name}' has an unexpected format.");
        if (token.IsNull)
            return null;

        // The explicit default is required, because a null array would be converted to an empty response.
        var storedResponse = response.IsNull ? default(ReadOnlyMemory<byte>?) : (byte[])response!;
        return new AnswerRecord(new FencingToken((long)token), (byte[])request!, storedResponse);
    }
}
