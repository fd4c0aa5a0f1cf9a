using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Reserve;
using RedisLocking.Server.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Reserve;

/// <summary>Tests which writes are admitted between two memory measurements. The limit is 16,000,000 bytes.</summary>
[Tier.Unit]
public sealed class LockReserveTests : IDisposable
{
    private const long Limit = 16_000_000;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(6);

    private readonly FakeTimeProvider _time = new();
    private readonly LockReserve _reserve;
    private long? _usedBytes = 0; // Null simulates a failed measurement.
    private int _measurementCount;
    private Task _reply = Task.CompletedTask;
    private TimeSpan _readDuration;

    public LockReserveTests() => _reserve = new LockReserve(MemoryLimit.Parse("16m")!, ReadAsync, MaxWait, _time);

    public void Dispose() => _reserve.Dispose();

    [Fact]
    public async Task One_measurement_admits_a_sixteenth_of_the_free_memory()
    {
        // The first two writes total a sixteenth of the limit, so they share one measurement. The third causes a new one, which detects that Redis is full.
        await WriteAsync(Limit / 32);
        _usedBytes = Limit;

        await WriteAsync(Limit / 32);

        _measurementCount.ShouldBe(1);
        await ShouldBeRejectedAsync(WriteAsync(1), StatusCodes.Status507InsufficientStorage);
        _reserve.RejectedCount.ShouldBe(1);
    }

    [Fact]
    public async Task Memory_measurement_expires_after_one_second()
    {
        await WriteAsync(1);
        _usedBytes = Limit;

        _time.Advance(TimeSpan.FromSeconds(1));

        await ShouldBeRejectedAsync(WriteAsync(1), StatusCodes.Status507InsufficientStorage);
    }

    [Fact]
    public async Task Waiting_writes_share_a_slow_measurement()
    {
        var reply = new TaskCompletionSource();
        _reply = reply.Task;
        _readDuration = TimeSpan.FromSeconds(2);
        var writes = Enumerable.Range(0, 20).Select(_ => WriteAsync(1)).ToList();

        reply.SetResult();

        await Task.WhenAll(writes);

        // The first measurement started before the other writes arrived and is too old when it completes, so they share a second one.
        _measurementCount.ShouldBe(2);
    }

    [Fact]
    public async Task Pending_write_counts_toward_the_limit_before_it_is_measured()
    {
        var pending = await _reserve.AdmitAsync(new MemoryGrowth(Limit), CancellationToken.None);

        // The pending write might use all of the memory, so the next write can't be admitted or rejected, and times out.
        var next = WriteAsync(1);
        _time.Advance(MaxWait);
        await ShouldBeRejectedAsync(next, StatusCodes.Status503ServiceUnavailable);

        // After the pending write completes, a measurement shows that Redis is full.
        next = WriteAsync(1);
        _usedBytes = Limit;
        pending!.Dispose();
        _time.Advance(TimeSpan.FromSeconds(1));
        await ShouldBeRejectedAsync(next, StatusCodes.Status507InsufficientStorage);
    }

    [Fact]
    public async Task Next_write_detects_freed_memory()
    {
        _usedBytes = Limit;
        await ShouldBeRejectedAsync(WriteAsync(1), StatusCodes.Status507InsufficientStorage);

        _usedBytes = Limit - 1;

        await WriteAsync(1);
    }

    [Fact]
    public async Task Index_can_exceed_the_memory_limit_by_an_eighth()
    {
        _usedBytes = Limit;

        await WriteAsync(Limit / 8, isIndex: true);

        await ShouldBeRejectedAsync(WriteAsync(1 + (Limit / 8), isIndex: true), StatusCodes.Status507InsufficientStorage);
    }

    [Fact]
    public async Task Writes_get_503_when_memory_cannot_be_measured()
    {
        _usedBytes = null;
        await ShouldBeRejectedAsync(WriteAsync(1), StatusCodes.Status503ServiceUnavailable);

        _usedBytes = 0;

        await WriteAsync(1);
    }

    private static async Task ShouldBeRejectedAsync(Task writing, int status) => (await Should.ThrowAsync<ProblemException>(writing)).Status.ShouldBe(status);

    private async Task WriteAsync(long bytes, bool isIndex = false) =>
        (await _reserve.AdmitAsync(new MemoryGrowth(bytes, isIndex), CancellationToken.None).WithTestTimeout()).ShouldNotBeNull().Dispose();

    private async Task<IReadOnlyList<ServerMemory>> ReadAsync(CancellationToken cancellationToken)
    {
        _measurementCount++;
        await _reply.WaitAsync(cancellationToken);
        if (_readDuration > TimeSpan.Zero)
            _time.Advance(_readDuration);
        return _usedBytes is null ? [] : [new("empty", Used: 0, Max: null), new("fullest", _usedBytes, Max: null)];
    }
}
