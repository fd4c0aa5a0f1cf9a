using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests a queue of readers and writers in which some waiters crash, pause, cancel, or miss messages.</summary>
[Tier.System]
public sealed class ReadWriteWaitingTests(ITestOutputHelper output) : DedicatedRedisTestBase
{
    private const string Key = "locks:{catalog}";

    private static readonly TimeSpan LongWait = TimeSpan.FromMinutes(5);

    // B's clock is frozen, so B polls only when a test makes it, like a process that has crashed or receives no messages.
    private readonly ManualTime _time = new();
    private Peer _a = null!;
    private Peer _b = null!;
    private Peer _c = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _a = DisposeAfterTest(await Peer.OpenAsync(Server));
        _b = DisposeAfterTest(await Peer.OpenAsync(Server, time: _time));
        _c = DisposeAfterTest(await Peer.OpenAsync(Server));
    }

    [Fact]
    public async Task Dead_writer_at_the_head_of_the_queue_does_not_block_the_readers_behind_it()
    {
        await using var reader = await AcquireReaderAsync(_a);
        _ = _b.Locks.WriteLock("catalog").AcquireAsync(LongWait).AsTask();
        await _b.UntilJoinedAsync(kind: "write");
        var waiting = Enumerable.Range(0, 3).Select(_ => _c.Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask()).ToArray();
        await Server.UntilQueuedAsync(Key, entries: 4);

        await _b.DisconnectAsync();
        await Server.UntilUnsubscribedAsync(_b);

        var readers = await Task.WhenAll(waiting).WithTestTimeout();
        readers.ShouldAllBe(lease => lease.FencingToken > reader.FencingToken);
        (await Server.GetQueueEntriesAsync(Key)).ShouldBeEmpty();
        foreach (var lease in readers)
            await lease.DisposeAsync();
    }

    [Fact]
    public async Task Writer_that_dies_after_a_handoff_blocks_the_lock_for_the_handoff_window_rather_than_the_TTL()
    {
        var reader = await AcquireReaderAsync(_a);
        _ = _b.Locks.WriteLock("catalog").AcquireAsync(LongWait).AsTask();
        await _b.UntilJoinedAsync(kind: "write");
        var waiting = _c.Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask();
        await Server.UntilQueuedAsync(Key, entries: 2);

        _b.Network.HoldReplies();
        var startedAt = TimeProvider.System.GetTimestamp();
        await reader.DisposeAsync();
        await _b.DisconnectAsync();

        await using var next = await waiting.WithTestTimeout();
        MeasureAndLog(startedAt).ShouldBeLessThan(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task Paused_writer_misses_its_handoff_window_and_rejoins_the_queue_when_it_resumes()
    {
        await using var pausedWriter = await WorkerProcess.StartAsync(Server);
        var holder = await _a.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        // The command is "acquire NAME WAIT_MS TTL_MS KIND".
        await pausedWriter.SendAsync("acquire catalog 300000 30000 write");
        await Server.UntilQueuedAsync(Key);
        var waiting = Enumerable.Range(0, 3).Select(_ => _c.Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask()).ToArray();
        await Server.UntilQueuedAsync(Key, entries: 4);

        pausedWriter.Pause();
        var startedAt = TimeProvider.System.GetTimestamp();
        await holder.DisposeAsync();
        var readers = await Task.WhenAll(waiting).WithTestTimeout();
        MeasureAndLog(startedAt).ShouldBeLessThan(TimeSpan.FromSeconds(10));

        pausedWriter.Resume();
        var line = pausedWriter.NextLineAsync();
        await Server.UntilQueuedAsync(Key);
        line.IsCompleted.ShouldBeFalse();
        foreach (var reader in readers)
            (await reader.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await line).ShouldStartWith("granted ");
        FencingToken.Parse((await line)["granted ".Length..], provider: null).ShouldBeGreaterThan(readers.Max(reader => reader.FencingToken));
    }

    [Theory]
    [InlineData("read")]
    [InlineData("write")]
    public async Task Handoff_in_flight_to_a_canceled_reader_or_writer_goes_to_the_next_waiter(string kind)
    {
        // The handoff to B doesn't expire during the test, so C acquires the lock only if B releases it.
        await using var holdingPeer = await Peer.OpenAsync(Server, configure: HandoffWindows.UseExtended);
        var holder = await holdingPeer.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        using var cancellation = new CancellationTokenSource();
        var requested = kind == "read" ? _b.Locks.ReadLock("catalog") : _b.Locks.WriteLock("catalog");
        var leaving = requested.AcquireAsync(LongWait, cancellation.Token).AsTask();
        await _b.UntilJoinedAsync(kind: kind);
        var waiting = _c.Locks.WriteLock("catalog").AcquireAsync(LongWait).AsTask();
        await Server.UntilQueuedAsync(Key, entries: 2);
        _b.Network.HoldReplies();
        await holder.DisposeAsync();
        await Server.UntilPermitHeldByAsync(Key, _b);

        await cancellation.CancelAsync();
        await Should.ThrowAsync<OperationCanceledException>(() => leaving.WithTestTimeout());

        var next = await waiting.WaitAsync(HandoffWindows.Extended / 2);
        _b.Network.PassReplies();

        // After this round trip, everything that was in flight to B has arrived.
        await (await _b.Locks.ReadLock("another").AcquireAsync(TimeSpan.Zero).WithTestTimeout()).DisposeAsync();
        next.ThrowIfLost();
        (await next.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        await Server.UntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Repeatedly_lost_messages_neither_block_a_waiter_nor_break_writer_exclusivity()
    {
        await using var adminConnection = await Server.ConnectAsync();
        var readers = 0;
        var writers = 0;
        var holder = await _a.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        Peer[] peers = [_a, _c];
        var waiters = Task.WhenAll(Enumerable.Range(0, 48).Select(index =>
        {
            var caller = peers[index % 2];
            var isWriter = index % 4 == 0;
            return isWriter ? WriteOnceAsync(caller) : ReadOnceAsync(caller);
        }));

        // The queue contains C's readers, and A's first writer and first reader.
        await Server.UntilQueuedAsync(Key, entries: 26);

        await holder.DisposeAsync();
        while (!waiters.IsCompleted)
        {
            await adminConnection.SendAsync("CLIENT", "KILL", "TYPE", "pubsub");
            await Task.WhenAny(waiters, Task.Delay(20, TestContext.Current.CancellationToken));
        }

        await waiters;
        await Server.UntilNothingIsLeftAsync();

        async Task WriteOnceAsync(Peer peer)
        {
            await using var lease = await peer.Locks.WriteLock("catalog").AcquireAsync(LongWait);
            Interlocked.Increment(ref writers).ShouldBe(1);
            Volatile.Read(ref readers).ShouldBe(0);
            await Task.Delay(2);
            Interlocked.Decrement(ref writers);
        }

        async Task ReadOnceAsync(Peer peer)
        {
            await using var lease = await peer.Locks.ReadLock("catalog").AcquireAsync(LongWait);
            Interlocked.Increment(ref readers);
            Volatile.Read(ref writers).ShouldBe(0);
            await Task.Delay(2);
            Interlocked.Decrement(ref readers);
        }
    }

    [Fact]
    public async Task Closing_the_provider_fails_its_waiters_and_removes_their_queue_entries()
    {
        await using var holder = await _a.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var waiting = Enumerable.Range(0, 8).Select(_ => _c.Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask()).ToArray();
        await Server.UntilQueuedAsync(Key, entries: 8);

        await _c.Locks.DisposeAsync().AsTask().WithTestTimeout();

        foreach (var reader in waiting)
            await Should.ThrowAsync<LockUnavailableException>(() => reader.WithTestTimeout());
        (await Server.GetQueueEntriesAsync(Key)).ShouldBeEmpty();
        holder.ThrowIfLost();
    }

    private static async Task<ILockLease> AcquireReaderAsync(Peer peer) =>
        await peer.Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

    private TimeSpan MeasureAndLog(long startedAt)
    {
        var elapsed = TimeProvider.System.GetElapsedTime(startedAt);
        output.WriteLine($"served after {elapsed.TotalMilliseconds:0} ms");
        return elapsed;
    }
}
