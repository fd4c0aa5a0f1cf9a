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
    // The number of calls that are sent immediately, before the scheduler starts to batch them.
    private const int ImmediateCalls = 4;

    private readonly ManualTime _time = new();
    private readonly List<Task<ILockLease?>> _acquires = [];
    private Peer _peer = null!;
    private int _acquiresBefore;
    private int _releasesBefore;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _peer = DisposeAfterTest(await Peer.OpenAsync(Server, time: _time));
    }

    [Fact]
    public async Task First_calls_are_sent_immediately_and_later_batches_grow_with_the_number_in_flight()
    {
        HoldReplies();

        StartAcquires(ImmediateCalls + 3);
        GetBatchSizes("acquire").ShouldBe([1, 1, 1, 1]);
        StartAcquires(1);
        GetBatchSizes("acquire").ShouldBe([1, 1, 1, 1, 4]);
        StartAcquires(7);
        GetBatchSizes("acquire").Length.ShouldBe(5);
        StartAcquires(1);
        GetBatchSizes("acquire").ShouldBe([1, 1, 1, 1, 4, 8]);

        await CompleteAcquiresAsync();
    }

    [Fact]
    public async Task Queued_calls_are_sent_when_a_reply_arrives()
    {
        HoldReplies();
        StartAcquires(ImmediateCalls + 2);
        GetBatchSizes("acquire").ShouldBe([1, 1, 1, 1]);

        await CompleteAcquiresAsync();

        GetBatchSizes("acquire").ShouldBe([1, 1, 1, 1, 2]);
    }

    [Fact]
    public async Task Calls_of_different_kinds_are_dispatched_together()
    {
        var first = await _peer.Locks.Mutex("first").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var second = await _peer.Locks.Mutex("second").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        HoldReplies();
        StartAcquires(ImmediateCalls);

        var releases = new[] { first.ReleaseAsync().AsTask(), second.ReleaseAsync().AsTask() };
        _acquires.Add(_peer.Locks.ReadLock("read").TryAcquireAsync(TimeSpan.Zero).AsTask());
        GetBatchSizes("release").ShouldBeEmpty();
        StartAcquires(1);

        GetBatchSizes("release").ShouldBe([2]);
        GetBatchSizes("acquire").ShouldBe([1, 1, 1, 1, 1, 1], "a mutex and a read lock use different scripts but are dispatched together");
        await CompleteAcquiresAsync();
        (await Task.WhenAll(releases).WithTestTimeout()).ShouldAllBe(wasHeld => wasHeld);
    }

    [Fact]
    public async Task Release_is_sent_before_the_acquires_in_the_same_dispatch()
    {
        var held = await _peer.Locks.Mutex("held").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        HoldReplies();
        StartAcquires(ImmediateCalls + 1);

        var release = held.ReleaseAsync().AsTask();
        StartAcquires(2);

        _peer.Measured.TagsInOrder("redislocking.call.locks")[^2..].ShouldBe(["redislocking.operation=release", "redislocking.operation=acquire"]);
        await CompleteAcquiresAsync();
        (await release.WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Call_does_not_wait_for_a_batch_on_a_slow_network()
    {
        HoldReplies();
        StartAcquires(ImmediateCalls + 1);
        GetBatchSizes("acquire").Length.ShouldBe(ImmediateCalls);

        // This is the maximum time for which the scheduler delays a call to build a batch.
        _time.Advance(TimeSpan.FromMicroseconds(250));
        StartAcquires(1);

        GetBatchSizes("acquire").ShouldBe([1, 1, 1, 1, 2]);
        await CompleteAcquiresAsync();
    }

    [Fact]
    public async Task At_most_eight_dispatches_are_in_flight()
    {
        HoldReplies();
        for (var call = 0; call < 20; call++)
        {
            StartAcquires(1);
            _time.Advance(TimeSpan.FromMilliseconds(1));
        }

        GetBatchSizes("acquire").ShouldBe(Enumerable.Repeat(1.0, 8));
        await CompleteAcquiresAsync();
    }

    [Fact]
    public async Task Calls_with_different_TTLs_are_dispatched_together_in_separate_batches()
    {
        HoldReplies();

        for (var call = 0; call < ImmediateCalls + 4; call++)
            _acquires.Add(_peer.Locks.Mutex($"n{call}", new LeaseOptions { Ttl = TimeSpan.FromMinutes(1 + call) }).TryAcquireAsync(TimeSpan.Zero).AsTask());

        GetBatchSizes("acquire").ShouldBe(Enumerable.Repeat(1.0, 8));
        await CompleteAcquiresAsync();
    }

    private void HoldReplies()
    {
        _acquiresBefore = GetAllBatchSizes("acquire").Length;
        _releasesBefore = GetAllBatchSizes("release").Length;
        _peer.Network.HoldReplies();
    }

    /// <summary>Starts acquiring the specified number of free locks, each with a distinct name.</summary>
    private void StartAcquires(int locks)
    {
        for (var index = 0; index < locks; index++)
            _acquires.Add(_peer.Locks.Mutex($"n{_acquires.Count}").TryAcquireAsync(TimeSpan.Zero).AsTask());
    }

    private async Task CompleteAcquiresAsync()
    {
        _peer.Network.PassReplies();
        var leases = await Task.WhenAll(_acquires).WithTestTimeout();
        leases.ShouldAllBe(lease => lease != null);
        await Task.WhenAll(leases.Select(lease => lease!.ReleaseAsync().AsTask())).WithTestTimeout();
    }

    /// <summary>Returns the number of locks in each call that was sent since replies were held back, in order.</summary>
    private double[] GetBatchSizes(string operation)
    {
        var skipped = operation == "acquire" ? _acquiresBefore : _releasesBefore;
        return GetAllBatchSizes(operation)[skipped..];
    }

    private double[] GetAllBatchSizes(string operation) => _peer.Measured.Values("redislocking.call.locks", $"redislocking.operation={operation}");
}
