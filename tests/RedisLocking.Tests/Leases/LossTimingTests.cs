using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Leases;

/// <summary>Verifies that a holder that can't reach Redis detects the loss before another caller can acquire the lock.</summary>
/// <remarks>These tests run alone, because all providers of a process share one timer thread, which the load of other tests can delay.</remarks>
[Tier.System]
[Collection(typeof(LossTimingTests))]
[CollectionDefinition(DisableParallelization = true)]
public sealed class LossTimingTests
{
    // This TTL has the maximum margin, one second.
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(20);

    [Theory]
    [InlineData("stopped")]
    [InlineData("killed")]
    public async Task Lost_fires_before_the_key_expires_when_the_server_is_paused_or_killed(string failure)
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = Providers.Open(server, options =>
        {
            options.Ttl = Ttl;
            options.OperationDeadline = TimeSpan.FromSeconds(1);
        });
        var lease = await locks.Mutex("order:42").AcquireAsync(TimeSpan.FromSeconds(30));
        using var pauses = new PauseDetector();
        var startedAt = TimeProvider.System.GetTimestamp();
        var remainingTtl = TimeSpan.FromMilliseconds((await server.CliAsync("PTTL", "locks:{order:42}")).Number);
        var lost = new TaskCompletionSource<TimeSpan>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lease.Lost.Register(() => lost.SetResult(TimeProvider.System.GetElapsedTime(startedAt)));
        if (failure == "stopped")
            server.Pause();
        else
            await server.KillAsync();
        try
        {
            (await lost.Task.WithTestTimeout()).ShouldBeLessThan(remainingTtl + pauses.GetMaxPause());
            Should.Throw<LockLostException>(lease.ThrowIfLost);
        }
        finally
        {
            if (failure == "stopped")
                server.Resume();
        }
    }
}
