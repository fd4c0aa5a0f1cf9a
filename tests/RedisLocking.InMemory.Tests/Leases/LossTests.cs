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
    public async Task A_callback_that_blocks_or_throws_delays_no_other_lease(int leases)
    {
        List<CancellationToken> lost = [];
        for (var index = 0; index < leases; index++)
        {
            var lease = await _locks.Mutex($"{index}").AcquireAsync(TimeSpan.Zero);
            lease.Lost.Register(index == 0 ? () => throw new InvalidOperationException("Test failure.") : _unblock.Wait);
            lost.Add(lease.Lost);
        }

        _locks.Dispose();

        lost.ShouldAllBe(token => token.IsCancellationRequested);
    }
}
