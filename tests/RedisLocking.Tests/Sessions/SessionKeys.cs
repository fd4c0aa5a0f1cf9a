using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Sessions;

/// <summary>Inspects and modifies sessions on the Redis server.</summary>
internal static class SessionKeys
{
    /// <summary>Returns the key of the only session.</summary>
    public static async Task<string> GetSessionKeyAsync(this RedisServer server, string prefix = "locks") =>
        (await server.CliAsync("KEYS", $"{prefix}:session:*")).Texts.ShouldHaveSingleItem()!;

    /// <summary>Deletes the only session without notifying its process.</summary>
    public static async Task DeleteSessionAsync(this RedisServer server, string prefix = "locks")
    {
        var key = await server.GetSessionKeyAsync(prefix);
        (await server.CliAsync("DEL", key)).Number.ShouldBe(1);
    }
}
