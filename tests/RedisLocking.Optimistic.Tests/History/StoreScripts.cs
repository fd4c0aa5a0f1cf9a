using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>Modifies the history directly in Redis, bypassing the store.</summary>
internal static class StoreScripts
{
    /// <summary>The maximum number of old records that one trimming step removes, which is <c>MAX_DROPPED</c> in trim.lua.</summary>
    public const int RecordsPerTrimStep = 16;

    /// <summary>
    /// Adds microseconds to the revision. Revisions follow the clock, so the history treats this as elapsed time. The script preserves the feature
    /// markers around the digits, such as "h0" in "h01767225600000000".
    /// </summary>
    public const string SkipRevisionsScript = """
        local marks, digits, rest = string.match(redis.call('GET', KEYS[1]), '^(%a*0*)(%d+)(.*)$')
        redis.call('SET', KEYS[1], marks .. string.format('%.0f', digits + ARGV[1]) .. rest)
        """;

    // Reproduces how the second release of this library enforces MaxVersions and how it reads and writes the revision.
    private const string TrimScript = """
        local id = redis.call('LPOP', KEYS[1] .. ':of:' .. ARGV[1])
        redis.call('XDEL', KEYS[1] .. ':changes', id)
        if redis.call('HGET', KEYS[1] .. ':history', 'dropped') < id then
          redis.call('HSET', KEYS[1] .. ':history', 'dropped', id)
        end
        redis.call('SET', KEYS[1], 'h' .. string.format('%.0f', tonumber(string.sub(redis.call('GET', KEYS[1]), 2)) + 1))
        """;

    public static Task SkipRevisionsAsync(this RespConnection redis, TimeSpan time) =>
        redis.SendAsync("EVAL", SkipRevisionsScript, "1", "store:revision", ((long)time.TotalMicroseconds).ToString(CultureInfo.InvariantCulture));

    /// <summary>Removes the oldest change of an entry in the same way as the second release.</summary>
    public static Task TrimAsSecondReleaseAsync(this RespConnection redis, string key) => redis.SendAsync("EVAL", TrimScript, "1", "store:revision", key);
}
