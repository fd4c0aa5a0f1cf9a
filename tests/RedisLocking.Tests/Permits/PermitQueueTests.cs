using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests waiters that don't have a dedicated queue entry in Redis.</summary>
[Tier.Redis]
public sealed class PermitQueueTests(RedisServerFixture redis) : TwoPeersTestBase(redis)
{
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(100);

    [Fact]
    public async Task More_readers_than_queue_entries_acquire_together_before_the_writer_of_another_process()
    {
        // A lock that was acquired without waiting isn't passed within the process.
        var holder = await CreateLock(Elsewhere, "write").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var reading = Enumerable.Range(0, 300).Select(index => WaitAsync(Here, "read", options: new LeaseOptions { Owner = $"{index / 7}" })).ToArray();

        // A process has at most 64 queue entries for its readers.
        await Server.UntilQueuedAsync(Key, entries: 64);
        var writing = WaitAsync(Elsewhere, "write");
        await Server.UntilQueuedAsync(Key, entries: 65);

        await holder.DisposeAsync();

        var readers = await Task.WhenAll(reading);
        (await Server.GetHoldersAsync(Key)).ShouldBe(readers.Select(reader => reader.LeaseId), ignoreOrder: true);
        var lateReader = WaitAsync(Here, "read");
        await Server.UntilQueuedAsync(Key, entries: 2);
        var readerTokens = await Task.WhenAll(reading.Select(AwaitAndReleaseAsync));
        var writerToken = await AwaitAndReleaseAsync(writing);
        var lateReaderToken = await AwaitAndReleaseAsync(lateReader);
        writerToken.ShouldBeInRange(readerTokens.Max(), lateReaderToken);
    }

    [Fact]
    [Tier.System]
    public async Task Any_number_of_readers_get_a_free_lock_without_waiting_for_each_other()
    {
        Here.Network.HoldReplies();
        var reading = Enumerable.Range(0, 1000).Select(_ => WaitAsync(Here, "read")).ToArray();

        Here.Network.PassReplies();

        await Task.WhenAll(reading);
        (await Task.WhenAll(reading.Select(AwaitAndReleaseAsync))).ShouldBeUnique();
        await UntilFreeAsync();
    }

    [Fact]
    public async Task Readers_and_writers_of_a_process_are_served_in_their_order()
    {
        var holder = await WaitAsync(Here, "write");
        string[] kinds = ["write", "read", "write", "write", .. Enumerable.Repeat("read", 70), "write", "read", "write"];
        var waiters = Array.ConvertAll(kinds, kind => AwaitAndReleaseAsync(WaitAsync(Here, kind)));
        await Server.UntilQueuedAsync(Key, entries: 2);

        await holder.DisposeAsync();

        (await Task.WhenAll(waiters)).ShouldBeInOrder();
    }

    [Fact]
    public async Task Every_permit_that_becomes_free_goes_to_a_waiter()
    {
        var holders = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => WaitAsync(Elsewhere, "semaphore", permits: 100)));
        var waiters = Enumerable.Range(0, 250).Select(_ => WaitAsync(Here, "semaphore", permits: 100)).ToArray();
        await Server.UntilQueuedAsync(Key, entries: 100);

        await Task.WhenAll(holders.Select(holder => holder.DisposeAsync().AsTask())).WithTestTimeout();

        await Task.WhenAll(waiters[..100]);
        waiters[100..].ShouldAllBe(waiter => !waiter.IsCompleted);
        await Task.WhenAll(waiters.Select(AwaitAndReleaseAsync));
    }

    [Fact]
    public async Task Larger_semaphore_size_admits_waiters_even_if_their_process_holds_every_permit()
    {
        await using var holder = await WaitAsync(Here, "semaphore");
        var waiters = Enumerable.Range(0, 3).Select(_ => WaitAsync(Here, "semaphore")).ToArray();
        await Here.UntilJoinedAsync(kind: "semaphore");

        await using var larger = await WaitAsync(Elsewhere, "semaphore", permits: 5);

        await Task.WhenAll(waiters);
        await Task.WhenAll(waiters.Select(AwaitAndReleaseAsync));
    }

    [Theory]
    [InlineData("semaphore")]
    [InlineData("write")]
    public async Task Next_waiter_inherits_the_queue_entry_of_a_waiter_that_timed_out(string kind)
    {
        var holder = await CreateLock(Elsewhere, kind).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var first = CreateLock(Here, kind).TryAcquireAsync(ShortWait).AsTask();
        var second = WaitAsync(Here, kind);
        var third = CreateLock(Here, kind).TryAcquireAsync(ShortWait).AsTask();
        await Here.UntilJoinedAsync(kind: kind);
        var other = WaitAsync(Elsewhere, kind);
        var entries = await Server.UntilQueuedAsync(Key, entries: 2);

        Time.Advance(2 * ShortWait);

        (await Task.WhenAll(first, third).WithTestTimeout()).ShouldAllBe(lease => lease == null);
        (await Server.GetQueueEntriesAsync(Key)).ShouldBe(entries);
        await holder.DisposeAsync();
        var secondToken = await AwaitAndReleaseAsync(second);
        var otherProcessToken = await AwaitAndReleaseAsync(other);
        secondToken.ShouldBeLessThan(otherProcessToken);
    }

    [Fact]
    [Tier.System]
    public async Task Waits_that_expire_before_the_first_reply_get_as_many_leases_as_there_are_permits()
    {
        Here.Network.HoldReplies();
        var waiters = Enumerable.Range(0, 10).Select(_ => CreateLock(Here, "semaphore", permits: 3).TryAcquireAsync(ShortWait).AsTask()).ToArray();
        Time.Advance(2 * ShortWait);
        waiters.ShouldAllBe(waiter => !waiter.IsCompleted);

        Here.Network.PassReplies();

        var leases = await Task.WhenAll(waiters).WithTestTimeout();
        leases[3..].ShouldAllBe(lease => lease == null);
        foreach (var lease in leases[..3])
            await lease.ShouldNotBeNull().DisposeAsync();
        await UntilFreeAsync();
    }

    [Fact]
    [Tier.System]
    public async Task No_waiter_gets_a_conflict_while_Redis_is_unavailable()
    {
        Here.Network.HoldRequests();
        var waiters = Enumerable.Range(0, 10)
            .Select(index => CreateLock(Here, "semaphore", permits: 2, new LeaseOptions { Owner = $"{index / 3}" }))
            .Select(semaphore => semaphore.TryAcquireAsync(ShortWait).AsTask())
            .ToArray();

        // Advance past the operation deadline, so that the calls that are held back time out.
        Time.Advance(TimeSpan.FromSeconds(21));

        foreach (var waiter in waiters)
            await Should.ThrowAsync<LockUnavailableException>(() => waiter.WithTestTimeout());
        Here.Network.PassRequests();
    }

    [Fact]
    public async Task Callers_of_multiple_locks_are_served_among_the_other_waiters()
    {
        var holder = await WaitAsync(Here, "semaphore");
        var both = Here.Locks.AllOf(CreateLock(Here, "semaphore"), Here.Locks.WriteLock("template"));
        var waiters = Enumerable.Range(0, 20).Select(async index =>
        {
            var requested = index % 2 == 0 ? CreateLock(Here, "semaphore") : both;
            await using var lease = await requested.AcquireAsync(LongWait);
            return index % 2 == 0 ? lease.FencingToken : lease.Parts[0].FencingToken;
        }).ToArray();

        await holder.DisposeAsync();

        (await Task.WhenAll(waiters).WithTestTimeout()).ShouldBeUnique();
        await UntilFreeAsync();
    }
}
