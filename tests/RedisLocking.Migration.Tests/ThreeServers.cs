using System.Globalization;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Runs the three Redis servers of a quorum.</summary>
internal sealed class ThreeServers(RedisServer[] servers) : IAsyncDisposable
{
    public IReadOnlyList<RedisServer> All => servers;

    public string[] Addresses => [.. servers.Select(server => server.ConnectionString)];

    public static async Task<ThreeServers> StartAsync()
    {
        var started = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RedisServer.StartAsync()));
        return new ThreeServers(started);
    }

    public async Task WaitForUptimeAsync(TimeSpan time)
    {
        var script = string.Create(
            CultureInfo.InvariantCulture, $"return tonumber(string.match(redis.call('INFO'), 'uptime_in_seconds:(%d+)')) > {time.TotalSeconds} and 1 or 0");
        foreach (var server in servers)
            await Eventually.BecomesTrueAsync(async () => (await server.CliAsync("EVAL", script, "0")).Number == 1, "the server was up long enough");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in servers)
            await server.DisposeAsync();
    }
}
