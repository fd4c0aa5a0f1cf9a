namespace RedisLocking.InMemory.Tests.DetachedLeases;

/// <summary>Tests the default implementation of <see cref="IDistributedLock.TryAcquireDetachedAsync"/>, which an application's decorator inherits.</summary>
[Tier.Unit]
public sealed class DecoratedLockTests
{
    [Fact]
    public async Task Detached_lease_holds_the_lock_until_it_is_released_through_its_handle()
    {
        await using var locks = new InMemoryLockProvider();
        IDistributedLock decorated = new DecoratedLock(locks.Mutex("document:42"));

        var handle = await decorated.TryAcquireDetachedAsync(TimeSpan.Zero);

        (await decorated.TryAcquireDetachedAsync(TimeSpan.Zero)).ShouldBeNull();
        (await locks.Attach(handle.ShouldNotBeNull()).ReleaseAsync()).ShouldBeTrue();
        (await decorated.TryAcquireDetachedAsync(TimeSpan.Zero)).ShouldNotBeNull();
    }

    private sealed class DecoratedLock(IDistributedLock inner) : IDistributedLock
    {
        public LockName Name => inner.Name;

        public ValueTask<ILockLease?> TryAcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
            inner.TryAcquireAsync(wait, cancellationToken);

        public ValueTask<ILockLease> AcquireAsync(TimeSpan wait, CancellationToken cancellationToken = default) => inner.AcquireAsync(wait, cancellationToken);
    }
}
