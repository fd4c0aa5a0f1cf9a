using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests;

/// <summary>Reads the keys of held locks from Redis, and asserts that none of them expires later than the TTL allows.</summary>
internal sealed class HeldLocks(RedisServer redis, string keySpace, TimeSpan ttl)
{
    private const int MissingKeyTtl = -2;

    public Task<IReadOnlyList<string>> FindAllAsync() => FindAsync("");

    /// <summary>Returns the locks that one instance holds. Their values include its process ID.</summary>
    public Task<IReadOnlyList<string>> FindHeldByAsync(ApiProcess server) => FindAsync(string.Create(CultureInfo.InvariantCulture, $"/{server.Id}/"));

    private async Task<IReadOnlyList<string>> FindAsync(string holderFragment)
    {
        await using var connection = await redis.ConnectAsync();
        var found = new List<string>();
        var cursor = "0";
        do
        {
            var page = await connection.SendAsync("SCAN", cursor, "MATCH", $"{keySpace}:locks:{{*", "COUNT", "1000");
            cursor = page.Items[0].Text!;

            // An application that stores responses in its database leaves a marker under a stored response's key. Skip those keys.
            foreach (var key in page.Items[1].Texts.Where(key => key?.EndsWith("}:answer", StringComparison.Ordinal) is not true))
            {
                // A key without an expiry, or with a longer one, would be a lock that outlives its TTL.
                var remainingTtl = (await connection.SendAsync("PTTL", key!)).Number;
                if (remainingTtl != MissingKeyTtl)
                    remainingTtl.ShouldBeInRange(0, (long)ttl.TotalMilliseconds, key);
                var reply = await connection.SendAsync("GET", key!);
                if (reply.Text is { } value && value.Contains(holderFragment, StringComparison.Ordinal))
                    found.Add($"{key} = {value}");
            }
        }
        while (cursor != "0");
        return found;
    }
}
