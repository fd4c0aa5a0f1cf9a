using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.ReadWrite;

public abstract partial class ReadWriteContract<TFixture>
{
    [Fact]
    public async Task Waiting_writer_blocks_later_readers()
    {
        var reader = await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var writing = Locks.WriteLock("catalog").AcquireAsync(LongWait).AsTask();
        await WaitUntilWriterIsQueuedAsync();
        var reading = OtherLocks.ReadLock("catalog").AcquireAsync(LongWait).AsTask();
        (await Locks.ReadLock("catalog").TryAcquireAsync().WithTestTimeout()).ShouldBeNull();

        await reader.DisposeAsync();

        var writer = await writing.WithTestTimeout();
        writer.FencingToken.ShouldBeGreaterThan(reader.FencingToken);
        reading.IsCompleted.ShouldBeFalse();
        await writer.DisposeAsync();
        await using var later = await reading.WithTestTimeout();
        later.FencingToken.ShouldBeGreaterThan(writer.FencingToken);
    }

    [Fact]
    public async Task Readers_at_the_head_of_the_queue_acquire_together_and_later_readers_wait_for_the_writer()
    {
        var holder = await Locks.WriteLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var together = Enumerable.Range(0, 4).Select(_ => Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask()).ToList();
        var writing = Locks.WriteLock("catalog").AcquireAsync(LongWait).AsTask();
        var behind = Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask();

        await holder.DisposeAsync();

        var readers = await Task.WhenAll(together).WithTestTimeout();
        writing.IsCompleted.ShouldBeFalse();
        behind.IsCompleted.ShouldBeFalse();
        foreach (var reader in readers)
            await reader.DisposeAsync();

        var writer = await writing.WithTestTimeout();
        readers.ShouldAllBe(reader => reader.FencingToken < writer.FencingToken);
        behind.IsCompleted.ShouldBeFalse();
        await writer.DisposeAsync();
        await using var last = await behind.WithTestTimeout();
    }

    [TimedFact]
    public async Task Writer_that_times_out_admits_the_readers_behind_it()
    {
        await using var reader = await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var writing = Locks.WriteLock("catalog").TryAcquireAsync(ShortWait).AsTask();
        var behind = Enumerable.Range(0, 3).Select(_ => Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask()).ToList();
        behind.ShouldAllBe(reading => !reading.IsCompleted);

        await Provider.PassAsync(ShortWait);

        (await writing.WithTestTimeout()).ShouldBeNull();
        foreach (var later in await Task.WhenAll(behind).WithTestTimeout())
            await later.DisposeAsync();
        reader.ThrowIfLost();
    }

    [Fact]
    public async Task Canceled_writer_admits_the_readers_behind_it()
    {
        using var cancellation = new CancellationTokenSource();
        await using var reader = await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var writing = Locks.WriteLock("catalog").AcquireAsync(LongWait, cancellation.Token).AsTask();
        await WaitUntilWriterIsQueuedAsync();
        var mine = Locks.ReadLock("catalog").AcquireAsync(LongWait).AsTask();
        var theirs = OtherLocks.ReadLock("catalog").AcquireAsync(LongWait).AsTask();

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => writing.WithTestTimeout());
        await (await mine.WithTestTimeout()).DisposeAsync();
        await (await theirs.WithTestTimeout()).DisposeAsync();
        reader.ThrowIfLost();
    }

    [Fact]
    public async Task Writers_are_served_in_arrival_order()
    {
        var served = new List<int>();
        var holder = await Locks.ReadLock("catalog").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        var writers = Enumerable.Range(0, 8).Select(WriteAsync).ToArray();

        await holder.DisposeAsync();
        await Task.WhenAll(writers).WithTestTimeout();

        served.ShouldBe(Enumerable.Range(0, 8));

        async Task WriteAsync(int position)
        {
            await using var lease = await Locks.WriteLock("catalog").AcquireAsync(LongWait);
            served.Add(position);
        }
    }

    // A queued writer blocks new readers, so a failed read attempt shows that it's queued.
    private Task WaitUntilWriterIsQueuedAsync() => Eventually.BecomesTrueAsync(
        async () =>
        {
            await using var reader = await OtherLocks.ReadLock("catalog").TryAcquireAsync();
            return reader is null;
        },
        "the writer was in the queue");
}
