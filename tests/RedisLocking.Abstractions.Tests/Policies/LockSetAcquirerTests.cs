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

        var lease = ShouldBeLease(attempt);
        lease.Name.ShouldBe("a");
        lease.Parts.ShouldBeEmpty();
        (await CreateSet().TryAcquireAsync(["a"], default)).Value.ShouldBe(new LockSetConflict("a"));
    }

    [Fact]
    public async Task Lock_set_with_multiple_names_returns_a_multi_lock_lease_with_the_first_name()
    {
        var lease = ShouldBeLease(await CreateSet().TryAcquireAsync(BothNames, default));

        lease.Name.ShouldBe("b");
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["b", "a"]);
        lease.LeaseId.ShouldBe(lease.Parts[0].LeaseId);
        lease.FencingToken.ShouldBe(lease.Parts[0].FencingToken);
    }

    [Fact]
    public async Task Lock_set_acquires_a_duplicate_name_once()
    {
        ShouldBeLease(await CreateSet().TryAcquireAsync(["a", "a"], default)).Parts.ShouldBeEmpty();
        ShouldBeLease(await CreateSet().TryAcquireAsync(["c", "b", "c"], default)).Parts.Select(part => part.Name.Value).ShouldBe(["c", "b"]);
    }

    [Fact]
    public async Task Lock_set_acquires_no_lock_if_one_is_held_and_reports_its_name()
    {
        await using var held = await _locks.Mutex("b").TryAcquireAsync();

        var attempt = await CreateSet().TryAcquireAsync(BothNames, default);

        attempt.Value.ShouldBe(new LockSetConflict("b"));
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

        (await waiting.WithTestTimeout()).Value.ShouldBe(new LockSetConflict("b"));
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
        var lease = ShouldBeLease(await CreateSet(policy).TryAcquireAsync(BothNames, default));
        var lost = lease.Lost;

        _time.Advance(TimeSpan.FromSeconds(5));

        await Eventually.BecomesTrueAsync(() => lost.IsCancellationRequested, "the multi-lock lease is lost with its parts");
        Should.Throw<LockLostException>(lease.ThrowIfLost);
        (await lease.ReleaseAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task Lock_set_applies_the_mode_of_the_policy_to_each_lock()
    {
        await using var readerOfBoth = ShouldBeLease(await CreateSet(new LockPolicy { Mode = LockMode.Read }).TryAcquireAsync(BothNames, default));
        await using var readerOfA = ShouldBeLease(await CreateSet(new LockPolicy { Mode = LockMode.Read }).TryAcquireAsync(["a"], default));

        readerOfA.ShouldBeAssignableTo<IReadWriteLease>()!.Mode.ShouldBe(LockMode.Read);
        readerOfBoth.Parts.ShouldAllBe(part => part is IReadWriteLease);
        (await CreateSet(new LockPolicy { Mode = LockMode.Write }).TryAcquireAsync(["b"], default)).Value.ShouldBe(new LockSetConflict("b"));
    }

    [Fact]
    public async Task Lock_set_acquires_semaphores_if_the_policy_has_permits()
    {
        var twoPermits = new LockPolicy { Permits = 2 };
        await using var first = ShouldBeLease(await CreateSet(twoPermits).TryAcquireAsync(["a"], default));
        await using var second = ShouldBeLease(await CreateSet(twoPermits).TryAcquireAsync(BothNames, default));

        (await CreateSet(twoPermits).TryAcquireAsync(["a"], default)).Value.ShouldBe(new LockSetConflict("a"));
        ShouldBeLease(await CreateSet(twoPermits).TryAcquireAsync(["b"], default));
    }

    private static ILockLease ShouldBeLease(LockSetAttempt attempt) => attempt.Value.ShouldBeAssignableTo<ILockLease>().ShouldNotBeNull();

    private LockSetAcquirer CreateSet(LockPolicy? policy = null) => new(_locks, policy ?? new LockPolicy());
}
