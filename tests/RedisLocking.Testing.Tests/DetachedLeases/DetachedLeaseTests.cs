using Microsoft.Extensions.Time.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.DetachedLeases;

/// <summary>Tests the history and fault injection of TestLocks for detached leases.</summary>
[Tier.Unit]
public sealed class DetachedLeaseTests : IAsyncDisposable
{
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(2);

    private readonly FakeTimeProvider _time = new();
    private readonly TestLocks _locks;

    public DetachedLeaseTests() => _locks = new TestLocks(_time);

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Fact]
    public async Task History_records_each_step_of_a_detached_lease()
    {
        var detached = await DetachAsync();
        _locks.Held.ShouldBe([new LockName("document:42")]);
        var held = await detached.HoldAsync();
        _locks.Held.ShouldBe([new LockName("document:42")]);
        await held.DetachAsync();
        (await detached.ReleaseAsync()).ShouldBeTrue();

        GetEventKinds().ShouldBe([LockEventKind.Acquired, LockEventKind.Detached, LockEventKind.Attached, LockEventKind.Detached, LockEventKind.Released]);
        _locks.History.Skip(1).ShouldAllBe(lockEvent => lockEvent.Token == detached.FencingToken);
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task History_records_an_expired_detached_lease_as_lost_once_when_it_is_detected()
    {
        var detached = await DetachAsync();
        _time.Advance(Ttl);
        _locks.Held.ShouldBeEmpty();

        (await detached.RenewAsync()).ShouldBeFalse();
        (await detached.CheckAsync()).ShouldBeNull();

        GetEventKinds().ShouldBe([LockEventKind.Acquired, LockEventKind.Detached, LockEventKind.Lost]);
    }

    [Fact]
    public async Task Fail_makes_detached_lease_and_administration_calls_throw_without_effect()
    {
        var lease = await _locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero);
        using (_locks.Fail("document:42"))
        {
            await Should.ThrowAsync<LockUnavailableException>(() => lease.DetachAsync().WithTestTimeout());
            await Should.ThrowAsync<LockUnavailableException>(() => _locks.Administration.FindAsync("document:42").WithTestTimeout());
            await Should.ThrowAsync<LockUnavailableException>(() => _locks.Administration.ForceReleaseAsync("document:42").WithTestTimeout());
            (await _locks.Administration.ListAsync()).Locks.Count.ShouldBe(1);
        }

        lease.ThrowIfLost();
        var detached = _locks.Attach(await lease.DetachAsync(Ttl));
        using (_locks.Fail())
        {
            await Should.ThrowAsync<LockUnavailableException>(() => detached.CheckAsync().WithTestTimeout());
            await Should.ThrowAsync<LockUnavailableException>(() => detached.RenewAsync().WithTestTimeout());
            await Should.ThrowAsync<LockUnavailableException>(() => detached.HoldAsync().WithTestTimeout());
            await Should.ThrowAsync<LockUnavailableException>(() => detached.ReleaseAsync().WithTestTimeout());
            (await Should.ThrowAsync<LockUnavailableException>(() => _locks.Administration.ListAsync().WithTestTimeout())).Name.ShouldBe(new LockName("*"));
        }

        (await detached.ReleaseAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Lose_revokes_a_detached_lease_and_the_lease_that_holds_it()
    {
        var detached = await DetachAsync();
        var held = await detached.HoldAsync();

        _locks.Lose("document:42");

        Should.Throw<LockLostException>(held.ThrowIfLost).Message.ShouldContain("the test revoked it");
        (await detached.CheckAsync()).ShouldBeNull();
        GetEventKinds().ShouldBe([LockEventKind.Acquired, LockEventKind.Detached, LockEventKind.Attached, LockEventKind.Lost]);
        _locks.Held.ShouldBeEmpty();
        await using var next = await _locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero);
    }

    [Fact]
    public async Task Lose_revokes_a_detached_lease_that_no_caller_holds()
    {
        var detached = await DetachAsync();

        _locks.Lose();

        (await detached.RenewAsync()).ShouldBeFalse();
        GetEventKinds().ShouldBe([LockEventKind.Acquired, LockEventKind.Detached, LockEventKind.Lost]);
    }

    [Fact]
    public async Task Delay_applies_to_detached_lease_calls()
    {
        var detached = await DetachAsync();
        using var slow = _locks.Delay("document:42", TimeSpan.FromSeconds(3));

        var renewing = detached.RenewAsync().AsTask();
        renewing.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromSeconds(3));

        (await renewing.WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Forced_release_is_recorded_as_a_loss_for_each_holder()
    {
        var reader = await _locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);
        var otherReader = await _locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero);
        var detached = _locks.Attach(await otherReader.DetachAsync(Ttl));

        var forced = (await _locks.Administration.ForceReleaseAsync("catalog")).ShouldNotBeNull();

        forced.Holders.Count.ShouldBe(2);
        _locks.History.Where(lockEvent => lockEvent.Kind == LockEventKind.Lost).Select(lockEvent => lockEvent.Token)
            .ShouldBe([reader.FencingToken, detached.FencingToken], ignoreOrder: true);
        _locks.Held.ShouldBeEmpty();
    }

    private async Task<IDetachedLease> DetachAsync()
    {
        var lease = await _locks.Mutex("document:42").AcquireAsync(TimeSpan.Zero);
        var handle = await lease.DetachAsync(Ttl);
        return _locks.Attach(handle);
    }

    private IEnumerable<LockEventKind> GetEventKinds() => _locks.History.Select(lockEvent => lockEvent.Kind);
}
