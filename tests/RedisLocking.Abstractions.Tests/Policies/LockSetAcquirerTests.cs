using NSubstitute;
using RedisLocking.Core.Requests.Policies;
using RedisLocking.TestSupport;

namespace RedisLocking.Abstractions.Tests.Policies;

[Tier.Unit]
public sealed class LockSetAcquirerTests : IDisposable
{
    private static readonly LockName[] BothNames = ["b", "a"];

    private readonly ManualTime _time = new();
    private readonly InMemoryLockProvider _locks;

    public LockSetAcquirerTests() => _locks = new InMemoryLockProvider(timeProvider: _time);

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Lock_set_with_one_name_returns_a_single_lease()
    {
        var attempt = await CreateSet().TryAcquireAsync(["a"], default);

        attempt.ConflictingName.ShouldBeNull();
        attempt.Lease.ShouldNotBeNull().Name.ShouldBe("a");
        attempt.Lease.Parts.ShouldBeEmpty();
        (await CreateSet().TryAcquireAsync(["a"], default)).ShouldBe(new LockSetAttempt(null, "a"));
    }

    [Fact]
    public async Task Lock_set_with_multiple_names_returns_a_multi_lock_lease_with_the_first_name()
    {
        var lease = (await CreateSet().TryAcquireAsync(BothNames, default)).Lease.ShouldNotBeNull();

        lease.Name.ShouldBe("b");
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a"]);
        lease.LeaseId.ShouldBe(lease.Parts[0].LeaseId);
        lease.FencingToken.ShouldBe(lease.Parts[0].FencingToken);
    }

    [Fact]
    public async Task Lock_set_acquires_a_duplicate_name_once()
    {
        (await CreateSet().TryAcquireAsync(["a", "a"], default)).Lease.ShouldNotBeNull().Parts.ShouldBeEmpty();
        (await CreateSet().TryAcquireAsync(["c", "b", "c"], default)).Lease.ShouldNotBeNull().Parts.Select(part => part.Name.Value).ShouldBe(["c", "b"]);
    }

    [Fact]
    public async Task Lock_set_acquires_no_lock_if_one_is_held_and_reports_its_name()
    {
        await using var held = await _locks.Mutex("b").TryAcquireAsync();

        var attempt = await CreateSet().TryAcquireAsync(BothNames, default);

        attempt.ShouldBe(new LockSetAttempt(null, "b"));
        (await _locks.Mutex("a").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task Lock_set_waits_for_a_held_lock_as_long_as_the_policy_specifies()
    {
        await using var held = await _locks.Mutex("b").AcquireAsync(TimeSpan.Zero);
        var waiting = CreateSet(new LockPolicy { Wait = TimeSpan.FromSeconds(10) }).TryAcquireAsync(BothNames, default).AsTask();

        _time.Advance(TimeSpan.FromSeconds(9.9));
        waiting.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromSeconds(0.1));

        (await waiting.WithTestTimeout()).ConflictingName.ShouldBe("b");
    }

    [Fact]
    public async Task Lock_set_throws_if_the_store_is_unavailable()
    {
        var failing = Substitute.For<ILockProvider>();
        failing.AllOf(Arg.Any<IReadOnlyList<IDistributedLock>>()).Returns(_ => throw new LockUnavailableException("b", "down"));

        var acquirer = new LockSetAcquirer(failing, new LockPolicy());

        await Should.ThrowAsync<LockUnavailableException>(async () => await acquirer.TryAcquireAsync(BothNames, default));
    }

    [Fact]
    public async Task Lock_set_lease_is_lost_when_the_MaxHold_of_the_policy_elapses()
    {
        var policy = new LockPolicy { MaxHold = TimeSpan.FromSeconds(5) };
        var lease = (await CreateSet(policy).TryAcquireAsync(BothNames, default)).Lease.ShouldNotBeNull();
        var lost = lease.Lost;

        _time.Advance(TimeSpan.FromSeconds(5));

        await Eventually.BecomesTrueAsync(() => lost.IsCancellationRequested, "the multi-lock lease is lost with its parts");
        Should.Throw<LockLostException>(lease.ThrowIfLost);
        (await lease.ReleaseAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task Lock_set_applies_the_mode_of_the_policy_to_each_lock()
    {
        await using var readerOfBoth = (await CreateSet(new LockPolicy { Mode = LockMode.Read }).TryAcquireAsync(BothNames, default)).Lease.ShouldNotBeNull();
        await using var readerOfA = (await CreateSet(new LockPolicy { Mode = LockMode.Read }).TryAcquireAsync(["a"], default)).Lease.ShouldNotBeNull();

        readerOfA.ShouldBeAssignableTo<IReadWriteLease>()!.Mode.ShouldBe(LockMode.Read);
        readerOfBoth.Parts.ShouldAllBe(part => part is IReadWriteLease);
        (await CreateSet(new LockPolicy { Mode = LockMode.Write }).TryAcquireAsync(["b"], default)).ConflictingName.ShouldBe("b");
    }

    [Fact]
    public async Task Lock_set_acquires_semaphores_if_the_policy_has_permits()
    {
        var twoPermits = new LockPolicy { Permits = 2 };
        await using var first = (await CreateSet(twoPermits).TryAcquireAsync(["a"], default)).Lease.ShouldNotBeNull();
        await using var second = (await CreateSet(twoPermits).TryAcquireAsync(BothNames, default)).Lease.ShouldNotBeNull();

        (await CreateSet(twoPermits).TryAcquireAsync(["a"], default)).ConflictingName.ShouldBe("a");
        (await CreateSet(twoPermits).TryAcquireAsync(["b"], default)).Lease.ShouldNotBeNull();
    }

    private LockSetAcquirer CreateSet(LockPolicy? policy = null) => new(_locks, policy ?? new LockPolicy());
}
