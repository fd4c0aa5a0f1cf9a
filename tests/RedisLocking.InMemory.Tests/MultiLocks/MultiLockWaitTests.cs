using RedisLocking.TestSupport;

namespace RedisLocking.InMemory.Tests.MultiLocks;

/// <summary>Verifies that a single timeout covers the wait for all locks of an AllOf call.</summary>
[Tier.Unit]
public sealed class MultiLockWaitTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly InMemoryLockProvider _locks;

    public MultiLockWaitTests() => _locks = new InMemoryLockProvider(timeProvider: _time);

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Wait_for_the_last_lock_uses_the_time_remaining_after_the_first()
    {
        var first = await _locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
        await using var second = await _locks.Mutex("b").AcquireAsync(TimeSpan.Zero);
        var waiting = _locks.AllOf("b", "a").AcquireAsync(TimeSpan.FromSeconds(10)).AsTask();

        _time.Advance(TimeSpan.FromSeconds(6));
        await first.DisposeAsync();
        _time.Advance(TimeSpan.FromSeconds(3.9));
        waiting.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromSeconds(0.1));

        (await Should.ThrowAsync<LockConflictException>(() => waiting.WithTestTimeout())).Name.ShouldBe(new LockName("b"));
        _time.ArmedTimers.ShouldBe(0);

        // The failed call must not have left "a" locked.
        await using var next = await _locks.Mutex("a").AcquireAsync(TimeSpan.Zero);
    }
}
