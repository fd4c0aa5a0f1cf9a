using RedisLocking.Leases;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.MultiLocks;

/// <summary>
/// Verifies how many calls a waiting <c>AllOf</c> sends, and which locks it holds while it waits. Its clock is frozen, so it sends no keep-alives.
/// </summary>
[Tier.Redis]
public sealed class MultiLockAcquisitionTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    private readonly ManualTime _time = new();
    private Peer _others = null!;

    public static MatrixTheoryData<int, bool> SizesAndTelemetry => new([50, 500], [false, true]);

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _others = DisposeAfterTest(await Peer.OpenAsync(Server, configure: options => options.Ttl = TimeSpan.FromHours(1)));
    }

    [Theory]
    [MemberData(nameof(SizesAndTelemetry))]
    public async Task Free_locks_are_acquired_in_one_call(int size, bool isMeasured)
    {
        var peer = await OpenAsync(isMeasured);
        var before = peer.Network.ScriptCalls;

        await using var lease = await CreateCart(peer, size).AcquireAsync(LongWait).WithTestTimeout();

        (peer.Network.ScriptCalls - before).ShouldBe(1);
    }

    [Theory]
    [MemberData(nameof(SizesAndTelemetry))]
    public async Task Calls_for_one_busy_lock_do_not_depend_on_the_number_of_locks(int size, bool isMeasured)
    {
        var peer = await OpenAsync(isMeasured);
        var busy = await HoldAsync(_others, GetName(size / 5));
        var before = peer.Network.ScriptCalls;
        var waiting = CreateCart(peer, size).AcquireAsync(LongWait).AsTask();
        await UntilQueuedAsync(busy.Name.Value);

        await busy.DisposeAsync();

        // One call acquires the preceding locks, up to three wait for the busy lock, and two acquire the rest. A poll can follow the first subscription.
        await using var lease = await waiting.WithTestTimeout();
        (peer.Network.ScriptCalls - before).ShouldBeLessThanOrEqualTo(7);
        await ShouldHoldInRedisAsync(lease);
    }

    [Theory]
    [MemberData(nameof(SizesAndTelemetry))]
    public async Task Calls_and_bytes_are_linear_if_every_fifth_lock_is_busy(int size, bool isMeasured)
    {
        var peer = await OpenAsync(isMeasured);
        var busyLeases = await Task.WhenAll(Enumerable.Range(0, size / 5).Select(index => HoldAsync(_others, GetName(5 * index))));
        var callsBefore = peer.Network.ScriptCalls;
        var bytesBefore = peer.Network.BytesToServer;
        var waiting = CreateCart(peer, size).AcquireAsync(LongWait).AsTask();

        foreach (var busy in busyLeases)
        {
            await UntilQueuedAsync(busy.Name.Value);
            await busy.DisposeAsync();
        }

        // Each busy lock takes one call for multiple locks and up to three to wait. Sending all remaining locks each time would take 6,000 bytes per lock.
        await using var lease = await waiting.WithTestTimeout();
        (peer.Network.ScriptCalls - callsBefore).ShouldBeLessThanOrEqualTo((4 * busyLeases.Length) + 2);
        (peer.Network.BytesToServer - bytesBefore).ShouldBeLessThan(1_500 * size);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Caller_holds_no_lock_while_it_waits_behind_another_process(bool isMeasured)
    {
        var peer = await OpenAsync(isMeasured);
        var holder = await HoldAsync(_others, "b");
        var thirdProcess = DisposeAfterTest(await Peer.OpenAsync(Server));
        var earlierWaiter = thirdProcess.Locks.Mutex("b").AcquireAsync(LongWait).AsTask();
        await UntilQueuedAsync("b");

        var waiting = peer.Locks.AllOf("c", "b", "a").AcquireAsync(LongWait).AsTask();

        await UntilQueuedAsync("b", count: 2);
        (await ExistsAsync("a")).ShouldBeFalse();
        await holder.DisposeAsync();
        await (await earlierWaiter.WithTestTimeout()).DisposeAsync();
        await using var lease = await waiting.WithTestTimeout();
        lease.Parts.Select(part => part.Name.Value).ShouldBe(["c", "b", "a"]);
        await ShouldHoldInRedisAsync(lease);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Caller_releases_the_awaited_lock_before_it_waits_for_a_preceding_one(bool isMeasured)
    {
        var peer = await OpenAsync(isMeasured);
        var contended = await ContendAsync(peer, "b");
        var waiting = peer.Locks.AllOf("a", "b", "c").AcquireAsync(LongWait).AsTask();
        var preceding = await HoldAsync(_others, "a");

        await contended.ReleaseAsync();

        await UntilQueuedAsync("a");
        (await ExistsAsync("b")).ShouldBeFalse();
        await preceding.DisposeAsync();
        await using var lease = await waiting.WithTestTimeout();
        await ShouldHoldInRedisAsync(lease);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Caller_that_has_lost_its_turn_three_times_keeps_the_preceding_locks(bool isMeasured)
    {
        var peer = await OpenAsync(isMeasured);
        var contended = await ContendAsync(peer, "b");
        var waiting = peer.Locks.AllOf("a", "b", "c").AcquireAsync(LongWait).AsTask();
        var thirdProcess = DisposeAfterTest(await Peer.OpenAsync(Server));

        for (var turn = 1; turn <= 3; turn++)
        {
            var preceding = await HoldAsync(_others, "a");
            await contended.ReleaseAsync();
            await UntilQueuedAsync("a");
            contended = await ContendAsync(_others, thirdProcess, "b");
            await preceding.DisposeAsync();
            await UntilQueuedAsync("b", count: 2);
            (await ExistsAsync("a")).ShouldBe(turn == 3);
        }

        await contended.ReleaseAsync();
        await using var lease = await waiting.WithTestTimeout();
        await ShouldHoldInRedisAsync(lease);
    }

    [Fact]
    public async Task Caller_keeps_the_preceding_locks_if_the_contended_lock_is_the_last_one()
    {
        var peer = await OpenAsync(isMeasured: false);
        var contended = await ContendAsync(peer, "b");

        var waiting = peer.Locks.AllOf("a", "b").AcquireAsync(LongWait).AsTask();

        await Eventually.BecomesTrueAsync(() => ExistsAsync("a"), "the first lock is held");
        await contended.ReleaseAsync();
        await using var lease = await waiting.WithTestTimeout();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Caller_that_is_canceled_after_waiting_alone_keeps_no_lock(bool isMeasured)
    {
        using var cancellation = new CancellationTokenSource();
        var peer = await OpenAsync(isMeasured);
        await using var last = await HoldAsync(_others, "c");
        var contended = await ContendAsync(peer, "b");
        var waiting = peer.Locks.AllOf("a", "b", "c").AcquireAsync(LongWait, cancellation.Token).AsTask();
        await contended.ReleaseAsync();
        await UntilQueuedAsync("c");

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => waiting.WithTestTimeout());
        (await ExistsAsync("a")).ShouldBeFalse();
        (await ExistsAsync("b")).ShouldBeFalse();
    }

    [Fact]
    public async Task Lost_reply_to_a_partial_acquisition_leaves_only_the_preceding_locks_held()
    {
        var peer = DisposeAfterTest(await Peer.OpenForLostRepliesAsync(Server));
        var busy = await HoldAsync(_others, "b");
        var cut = peer.Network.CutAfterNextRequestContaining("{c}");

        var waiting = peer.Locks.AllOf("a", "b", "c").AcquireAsync(LongWait).AsTask();

        await cut.WithTestTimeout();
        await UntilQueuedAsync("b");
        (await ExistsAsync("a")).ShouldBeTrue();
        (await ExistsAsync("c")).ShouldBeFalse();
        await busy.DisposeAsync();
        await using var lease = await waiting.WithTestTimeout();
        await ShouldHoldInRedisAsync(lease);
    }

    private static string GetName(int index) => $"product:{index:D3}";

    private static IDistributedLock CreateCart(Peer peer, int size) =>
        peer.Locks.AllOf([.. Enumerable.Range(0, size).Select(index => new LockName(GetName(index)))]);

    private static Task<ILockLease> HoldAsync(Peer peer, string name) => peer.Locks.Mutex(name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();

    private async Task<Peer> OpenAsync(bool isMeasured) => DisposeAfterTest(await Peer.OpenAsync(Server, time: _time, isMeasured: isMeasured));

    private Task<ContendedLock> ContendAsync(Peer peer, string name) => ContendAsync(peer, peer, name);

    private async Task<ContendedLock> ContendAsync(Peer holder, Peer waiter, string name)
    {
        var lease = await HoldAsync(holder, name);
        var waiting = waiter.Locks.Mutex(name).AcquireAsync(LongWait).AsTask();
        if (waiter != holder)
            await UntilQueuedAsync(name);
        return new ContendedLock(lease, waiting);
    }

    private async Task UntilQueuedAsync(string name, int count = 1) => await Server.UntilQueuedAsync($"locks:{{{name}}}", count);

    private async Task<bool> ExistsAsync(string name) => (await Server.CliAsync("EXISTS", $"locks:{{{name}}}")).Number == 1;

    private async Task ShouldHoldInRedisAsync(ILockLease lease)
    {
        await using var connection = await Server.ConnectAsync();
        foreach (var part in lease.Parts.Cast<RedisLease>())
            (await connection.SendAsync("GET", part.LockKey)).Text.ShouldBe(part.Entry.Id);
    }

    /// <summary>Represents a lock that has a holder and one waiter.</summary>
    private sealed record ContendedLock(ILockLease Holder, Task<ILockLease> Waiter)
    {
        public async Task ReleaseAsync()
        {
            await Holder.DisposeAsync();
            var next = await Waiter.WithTestTimeout();
            await next.DisposeAsync();
        }
    }
}
