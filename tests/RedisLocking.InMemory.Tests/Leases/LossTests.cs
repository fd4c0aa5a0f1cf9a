namespace RedisLocking.InMemory.Tests.Leases;

/// <summary>Verifies that holders are notified of a loss regardless of what other holders' callbacks do.</summary>
[Tier.Unit]
public sealed class LossTests : IDisposable
{
    private readonly InMemoryLockProvider _locks = new();
    private readonly ManualResetEventSlim _unblock = new();

    public void Dispose()
    {
        _unblock.Set();
        _locks.Dispose();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(100)]
    public async Task A_callback_that_blocks_or_throws_delays_no_other_lease(int leaseCount)
    {
        List<CancellationToken> lostTokens = [];
        for (var index = 0; index < leaseCount; index++)
        {
            var lease = await _locks.Mutex($"{index}").AcquireAsync(TimeSpan.Zero);

            // The first callback throws, and the others block until the test is disposed.
            lease.Lost.Register(index == 0 ? () => throw new InvalidOperationException("Test failure.") : _unblock.Wait);
            lostTokens.Add(lease.Lost);
        }

        _locks.Dispose();

        lostTokens.ShouldAllBe(token => token.IsCancellationRequested);
    }
}
