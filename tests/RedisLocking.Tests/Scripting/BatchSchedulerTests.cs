using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Scripting;

/// <summary>
/// Tests when calls are dispatched while other calls are in flight. The clock is frozen and replies are held back, so only the test triggers a
/// dispatch.
/// </summary>
[Tier.System]
public sealed class BatchSchedulerTests : DedicatedRedisTestBase
{
    private readonly ManualTime _time = new();
    private readonly List<Task<ILockLease?>> _acquires = [];
    private Peer _peer = null!;
    private int _acquiresBefore, _releasesBefore;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _peer = DisposeAfterTest(await Peer.OpenAsync(Server, time: _time));
    }

    [Fact]
    public async Task First_calls_are_sent_immediately_and_later_batches_grow_with_the_number_in_flight()
    {
        HoldReplies();

        Acquire(4 + 3);
        Sizes("acquire").ShouldBe([1, 1, 1, 1]);
        Acquire(1);
        Sizes("acquire").ShouldBe([1, 1, 1, 1, 4]);
        Acquire(7);
        Sizes("acquire").Length.ShouldBe(5);
        Acquire(1);
        Sizes("acquire").ShouldBe([1, 1, 1, 1, 4, 8]);

        await UntilGrantedAsync();
    }

    [Fact]
    public async Task Queued_calls_are_sent_when_a_reply_arrives()
    {
        HoldReplies();
        Acquire(4 + 2);
        Sizes("acquire").ShouldBe([1, 1, 1, 1]);

        await UntilGrantedAsync();

        Sizes("acquire").ShouldBe([1, 1, 1, 1, 2]);
    }

    [Fact]
    public async Task Calls_of_different_kinds_are_dispatched_together()
    {
        var first = await _peer.Locks.Mutex("first").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var second = await _peer.Locks.Mutex("second").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        HoldReplies();
        Acquire(4);

        var releases = new[] { first.ReleaseAsync().AsTask(), second.ReleaseAsync().AsTask() };
        _acquires.Add(_peer.Locks.ReadLock("read").TryAcquireAsync(TimeSpan.Zero).AsTask());
        Sizes("release").ShouldBeEmpty();
        Acquire(1);

        Sizes("release").ShouldBe([2]);
        Sizes("acquire").ShouldBe([1, 1, 1, 1, 1, 1], "a mutex and a read lock use different scripts but are dispatched together");
        await UntilGrantedAsync();
        (await Task.WhenAll(releases).WithTestTimeout()).ShouldAllBe(ours => ours);
    }

    [Fact]
    public async Task Release_is_sent_before_the_acquires_in_the_same_dispatch()
    {
        var held = await _peer.Locks.Mutex("held").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        HoldReplies();
        Acquire(4 + 1);

        var release = held.ReleaseAsync().AsTask();
        Acquire(2);

        _peer.Measured.TagsInOrder("redislocking.call.locks")[^2..].ShouldBe(["redislocking.operation=release", "redislocking.operation=acquire"]);
        await UntilGrantedAsync();
        (await release.WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Call_does_not_wait_for_a_batch_on_a_slow_network()
    {
        HoldReplies();
        Acquire(4 + 1);
        Sizes("acquire").Length.ShouldBe(4);

        _time.Advance(TimeSpan.FromMicroseconds(250));
        Acquire(1);

        Sizes("acquire").ShouldBe([1, 1, 1, 1, 2]);
        await UntilGrantedAsync();
    }

    [Fact]
    public async Task At_most_eight_dispatches_are_in_flight()
    {
        HoldReplies();
        for (var call = 0; call < 20; call++)
        {
            Acquire(1);
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        Sizes("acquire").ShouldBe(Enumerable.Repeat(1.0, 8));
        await UntilGrantedAsync();
    }

    [Fact]
    public async Task Calls_with_different_TTLs_are_dispatched_together_in_separate_batches()
    {
        HoldReplies();

        for (var call = 0; call < 4 + 4; call++)
            _acquires.Add(_peer.Locks.Mutex($"n{call}", new LeaseOptions { Ttl = TimeSpan.FromMinutes(1 + call) }).TryAcquireAsync(TimeSpan.Zero).AsTask());

        Sizes("acquire").ShouldBe(Enumerable.Repeat(1.0, 8));
        await UntilGrantedAsync();
    }

    private void HoldReplies()
    {
        _acquiresBefore = AllSizes("acquire").Length;
        _releasesBefore = AllSizes("release").Length;
        _peer.Network.HoldReplies();
    }

    /// <summary>Starts acquiring the specified number of free locks, each with a distinct name.</summary>
    private void Acquire(int locks)
    {
        for (var more = 0; more < locks; more++)
            _acquires.Add(_peer.Locks.Mutex($"n{_acquires.Count}").TryAcquireAsync(TimeSpan.Zero).AsTask());
    }

    private async Task UntilGrantedAsync()
    {
        _peer.Network.PassReplies();
        var leases = await Task.WhenAll(_acquires).WithTestTimeout();
        leases.ShouldAllBe(lease => lease != null);
        await Task.WhenAll(leases.Select(lease => lease!.ReleaseAsync().AsTask())).WithTestTimeout();
    }

    /// <summary>Returns the number of locks in each call that was sent since replies were held back, in order.</summary>
    private double[] Sizes(string operation) => AllSizes(operation)[(operation == "acquire" ? _acquiresBefore : _releasesBefore)..];

    private double[] AllSizes(string operation) => _peer.Measured.Values("redislocking.call.locks", $"redislocking.operation={operation}");
}
