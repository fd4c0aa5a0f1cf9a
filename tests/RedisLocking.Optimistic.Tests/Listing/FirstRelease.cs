using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.Listing;

/// <summary>
/// Writes entries like the first release of this library. It stores the next revision without the feature markers that newer releases add to it,
/// and fails if a marker makes the revision nonnumeric.
/// </summary>
internal static class FirstRelease
{
    private const string PutScript = """
        local time = redis.call('TIME')
        local last = tonumber(redis.call('GET', KEYS[1]) or 0)
        local revision = string.format('%.0f', math.max(last + 1, time[1] * 1000000 + time[2]))
        redis.call('HSET', KEYS[2], 'v1', revision .. ' ' .. revision .. ' ' .. revision, 'value', ARGV[1])
        redis.call('SET', KEYS[1], revision)
        """;

    public static Task PutAsync(RespConnection connection, string key, string value) =>
        connection.SendAsync("EVAL", PutScript, "2", "store:revision", $"store:{{{key}}}", value);
}
