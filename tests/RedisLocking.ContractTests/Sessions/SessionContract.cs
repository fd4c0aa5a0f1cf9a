using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Sessions;

/// <summary>
/// Defines the contract of sessions. This file covers holding locks, and the other files cover closing, invalid use, multiple locks, and elections.
/// </summary>
public abstract partial class SessionContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    /// <summary>A TTL that doesn't expire during any test.</summary>
    private static readonly TimeSpan LongTtl = TimeSpan.FromMinutes(10);

    [Fact]
    public async Task Session_lease_behaves_like_a_regular_lease()
    {
        await using var session = await OpenAsync();
        session.Ttl.ShouldBe(LongTtl);
        session.Lost.IsCancellationRequested.ShouldBeFalse();

        var lease = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        lease.Name.ShouldBe(new LockName("order:42"));
        lease.ThrowIfLost();
        lease.Lost.IsCancellationRequested.ShouldBeFalse();
        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        Should.Throw<LockLostException>(lease.ThrowIfLost).Message.ShouldContain("released");

        await using var next = await OtherLocks.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        next.FencingToken.ShouldBeGreaterThan(lease.FencingToken);
    }

    [Fact]
    public async Task Session_and_regular_mutexes_exclude_each_other()
    {
        await using var session = await OpenAsync();
        await using var other = await OpenAsync(OtherLocks);
        FencingToken lastToken = default;

        foreach (var mutex in CreateMutexes())
        {
            await using var lease = await mutex.AcquireAsync(TimeSpan.Zero).WithTestTimeout();
            foreach (var competitor in CreateMutexes())
                (await competitor.TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
            lease.FencingToken.ShouldBeGreaterThan(lastToken);
            lastToken = lease.FencingToken;
        }

        IDistributedLock[] CreateMutexes() => [session.Mutex("order:42"), other.Mutex("order:42"), Locks.Mutex("order:42"), OtherLocks.Mutex("order:42")];
    }

    [TimedFact]
    public async Task Waiters_with_and_without_a_session_acquire_the_mutex_in_turn()
    {
        await using var session = await OpenAsync();
        await using var other = await OpenAsync(OtherLocks);
        var holder = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var lastToken = holder.FencingToken;

        foreach (var mutex in new[] { other.Mutex("order:42"), Locks.Mutex("order:42"), session.Mutex("order:42") })
        {
            var waiting = mutex.AcquireAsync(LongWait).AsTask();
            await Provider.PassAsync(ShortWait);
            waiting.IsCompleted.ShouldBeFalse();
            (await holder.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
            holder = await waiting.WithTestTimeout();
            holder.FencingToken.ShouldBeGreaterThan(lastToken);
            lastToken = holder.FencingToken;
        }

        await holder.DisposeAsync();
    }

    [Fact]
    public async Task Session_holds_many_locks_and_each_can_be_released_individually()
    {
        await using var session = await OpenAsync();
        var leases = await Task.WhenAll(
            Enumerable.Range(0, 100).Select(number => session.Mutex($"order:{number}").AcquireAsync(TimeSpan.Zero).AsTask())).WithTestTimeout();

        (await leases[7].ReleaseAsync().WithTestTimeout()).ShouldBeTrue();

        (await OtherLocks.Mutex("order:7").TryAcquireAsync().WithTestTimeout()).ShouldNotBeNull();
        (await OtherLocks.Mutex("order:8").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();
        leases[8].ThrowIfLost();
    }

    [Fact]
    public async Task Administration_shows_a_session_lock_and_can_force_release_it_without_affecting_the_session()
    {
        await using var session = await OpenAsync();
        var revoked = await session.Mutex("order:42").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var unaffected = await session.Mutex("order:43").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        var seen = (await OtherAdministration.FindAsync("order:42").WithTestTimeout()).ShouldNotBeNull();
        seen.Type.ShouldBe(LockType.Mutex);
        var holder = seen.Holders.ShouldHaveSingleItem();
        holder.LeaseId.ShouldBe(revoked.LeaseId);
        holder.ProcessId.ShouldBe(Environment.ProcessId);
        holder.ExpiresIn.ShouldNotBeNull().ShouldBeInRange(TimeSpan.FromTicks(1), LongTtl);
        (await OtherAdministration.ForceReleaseAsync("order:42").WithTestTimeout()).ShouldNotBeNull().FencingToken.ShouldBeGreaterThan(revoked.FencingToken);

        await Eventually.BecomesTrueAsync(() => revoked.Lost.IsCancellationRequested, "the holder is notified");
        unaffected.ThrowIfLost();
        session.Lost.IsCancellationRequested.ShouldBeFalse();
        (await OtherLocks.Mutex("order:42").TryAcquireAsync().WithTestTimeout()).ShouldNotBeNull();
    }

    private Task<ILockSession> OpenAsync(ILockProvider? locks = null) => (locks ?? Locks).OpenSessionAsync(LongTtl).AsTask().WithTestTimeout();
}
