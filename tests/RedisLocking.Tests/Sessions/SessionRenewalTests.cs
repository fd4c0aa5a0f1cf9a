using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Sessions;

/// <summary>Measures the Redis commands that an idle session sends.</summary>
[Tier.System]
public sealed class SessionRenewalTests(ITestOutputHelper output)
{
    [Fact]
    public async Task One_renewal_per_third_of_the_TTL_keeps_thousands_of_session_leases_alive()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server);
        await using var session = await locks.OpenSessionAsync(TimeSpan.FromSeconds(6)).AsTask().WithTestTimeout();
        var leases = await Task.WhenAll(
            Enumerable.Range(0, 5_000).Select(number => session.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask())).WithTestTimeout();
        var key = await server.GetSessionKeyAsync();

        // Each lease is confirmed until the first renewal that occurs a TTL after its acquisition, which is the fourth renewal.
        await Task.Delay(TimeSpan.FromSeconds(11));
        var before = await server.CountScriptsRunAsync();
        var startedAt = TimeProvider.System.GetTimestamp();

        // Wait longer than the TTL, so that only renewals keep the session alive.
        await Task.Delay(TimeSpan.FromSeconds(8));

        var elapsed = TimeProvider.System.GetElapsedTime(startedAt);
        var scripts = await server.CountScriptsRunAsync() - before;
        output.WriteLine($"{scripts} scripts in {elapsed.TotalSeconds:0.0} s for {leases.Length} leases");
        scripts.ShouldBeInRange(1, (long)elapsed.TotalSeconds);
        (await server.CliAsync("PTTL", key)).Number.ShouldBeInRange(1, 6_000);
        foreach (var lease in leases)
            lease.ThrowIfLost();
    }
}
