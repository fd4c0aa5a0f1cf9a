using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Migration.Tests;

/// <summary>Tests callers from different deployments that acquire multiple locks, in interleavings that would deadlock with the wrong lock order.</summary>
[Tier.Unit]
public sealed class LockOrderTests : IDisposable
{
    private readonly TestLocks _ours = new(timeProvider: null, new DeadlockOptions { QuickVictim = true });
    private readonly TestLocks _old = new();
    private readonly ILockProvider _both;

    public LockOrderTests() => _both = _ours.TogetherWith(new DistributedSynchronizationProvider(_old));

    public void Dispose()
    {
        _ours.Dispose();
        _old.Dispose();
    }

    // If AllOf acquired all old locks first, its caller would hold "d" while waiting for "a". That would deadlock, because the holder of "a"
    // waits for "c", and the holder of "c" requests "d".
    [Fact]
    public async Task A_joint_lock_that_waits_for_its_first_part_holds_no_other()
    {
        var newServer = await _ours.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var joint = _both.AllOf(_both.Mutex("d"), _both.Mutex("a")).AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        await Eventually.BecomesTrueAsync(() => _ours.History.Any(happened => happened.Kind == LockEventKind.Refused), "the joint lock found 'a' held");
        var thirdServer = await _both.Mutex("c").AcquireAsync(TimeSpan.Zero);
        var nextOfNewServer = _ours.Mutex("c").AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();

        var nextOfThirdServer = await _both.Mutex("d").TryAcquireAsync();

        await nextOfThirdServer.ShouldNotBeNull().DisposeAsync();
        await thirdServer.DisposeAsync();
        await (await nextOfNewServer.WithPatience()).DisposeAsync();
        await newServer.DisposeAsync();
        await using var lease = await joint.WithPatience();
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["d", "a"]);
        _old.Held.Count.ShouldBe(2);
    }

    [Fact]
    public async Task A_deadlock_of_callers_with_both_libraries_has_one_victim()
    {
        var first = await HoldingFlow.StartAsync(() => _both.Mutex("a").AcquireAsync(TimeSpan.Zero));
        var second = await HoldingFlow.StartAsync(() => _both.Mutex("b").AcquireAsync(TimeSpan.Zero));
        var older = first.Start(() => _both.Mutex("b").AcquireAsync(Timeout.InfiniteTimeSpan));

        await Should.ThrowAsync<LockDeadlockException>(second.Start(() => _both.Mutex("a").AcquireAsync(Timeout.InfiniteTimeSpan)).WithPatience());

        await second.DisposeAsync();
        await using var granted = await older.WithPatience();
    }

    [Fact]
    public async Task The_victim_of_a_deadlock_gets_the_exception_of_the_old_library()
    {
        using var deadlock = _ours.Deadlock("a");
        var adapted = new DistributedSynchronizationProvider(_both).CreateLock("a");

        await Should.ThrowAsync<Medallion.Threading.DeadlockException>(() => adapted.AcquireAsync(TimeSpan.FromMinutes(5)).WithPatience());
    }

    [Fact]
    public async Task A_joint_lock_of_which_one_part_is_held_in_the_old_library_takes_none()
    {
        using var somebodyElse = _old.Hold("b");

        (await _both.AllOf("a", "b").TryAcquireAsync()).ShouldBeNull();

        _ours.Held.ShouldBeEmpty();
        _old.Held.ShouldBeEmpty();
    }

    [Fact]
    public void A_joint_lock_refuses_what_is_not_taken_in_both_libraries()
    {
        Should.Throw<ArgumentException>(() => _both.AllOf(_both.Mutex("a"), _ours.Mutex("b"))).Message.ShouldContain("'b' belongs to another provider");
        Should.Throw<ArgumentException>(() => _both.AllOf("a", "a")).Message.ShouldContain("occurs twice");
    }

    // The next holder of the RedisLocking lock immediately tries the old lock, and would find it held if it were released last.
    [Fact]
    public async Task The_old_lock_is_free_before_ours()
    {
        var lease = await _both.Mutex("a").AcquireAsync(TimeSpan.Zero);
        var next = _ours.Mutex("a").AcquireAsync(Timeout.InfiniteTimeSpan).AsTask();
        _old.Held.Count.ShouldBe(1);

        await lease.DisposeAsync();

        await using (await next.WithPatience())
            _old.Held.ShouldBeEmpty();
    }
}
