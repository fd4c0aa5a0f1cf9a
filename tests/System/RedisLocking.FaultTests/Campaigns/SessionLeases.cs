using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns;

/// <summary>Detects a lock that a session holds on a server without hash slots. The lock's value ends with the session ID.</summary>
internal static class SessionLeases
{
    // This Lua expression matches a value that ends with "@", the hexadecimal session ID, and an optional "+".
    // MGET returns nil, instead of an error, for a key of another type.
    private const string IsHeld = "string.find(redis.call('MGET', KEYS[1])[1] or '', '@%x+%+?$')";

    public static async Task<bool> IsHeldBySessionAsync(RedisServer server, string key) =>
        (await server.CliAsync("EVAL", $"return {IsHeld} and 1 or 0", "1", key)).Number == 1;

    public static Task DeleteUnlessHeldBySessionAsync(RedisServer server, string key) =>
        server.CliAsync("EVAL", $"return {IsHeld} and 0 or redis.call('DEL', KEYS[1])", "1", key);
}
