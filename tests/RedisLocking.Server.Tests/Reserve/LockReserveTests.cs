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

    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(6);

    private readonly FakeTimeProvider _time = new();
    private readonly LockReserve _reserve;
    private long? _used = 0;
    private int _readings;
    private Task _answer = Task.CompletedTask;
    private TimeSpan _readingTakes;

    public LockReserveTests() => _reserve = new LockReserve(MemoryLimit.Parse("16m")!, ReadAsync, LongestWait, _time);

    public void Dispose() => _reserve.Dispose();

    [Fact]
    public async Task A_reading_admits_a_sixteenth_of_the_room_whatever_other_replicas_have_written_since()
    {
        await WriteAsync(Limit / 32);
        _used = Limit;

        await WriteAsync(Limit / 32);

        _readings.ShouldBe(1);
        await ShouldBeRefusedAsync(WriteAsync(1), 507);
        _reserve.Refused.ShouldBe(1);
    }

    [Fact]
    public async Task A_reading_is_used_for_a_second()
    {
        await WriteAsync(1);
        _used = Limit;

        _time.Advance(TimeSpan.FromSeconds(1));

        await ShouldBeRefusedAsync(WriteAsync(1), 507);
    }

    [Fact]
    public async Task Writes_that_wait_share_a_slow_reading()
    {
        var answer = new TaskCompletionSource();
        _answer = answer.Task;
        _readingTakes = TimeSpan.FromSeconds(2);
        var writes = Enumerable.Range(0, 20).Select(_ => WriteAsync(1)).ToList();

        answer.SetResult();

        await Task.WhenAll(writes);
        _readings.ShouldBe(2);
    }

    [Fact]
    public async Task A_write_without_an_answer_counts_although_no_reading_shows_it()
    {
        var unanswered = await _reserve.AdmitAsync(new Growth(Limit), CancellationToken.None);

        var next = WriteAsync(1);
        _time.Advance(LongestWait);
        await ShouldBeRefusedAsync(next, 503);

        next = WriteAsync(1);
        _used = Limit;
        unanswered!.Dispose();
        _time.Advance(TimeSpan.FromSeconds(1));
        await ShouldBeRefusedAsync(next, 507);
    }

    [Fact]
    public async Task Room_that_was_made_is_found_by_the_next_write()
    {
        _used = Limit;
        await ShouldBeRefusedAsync(WriteAsync(1), 507);

        _used = Limit - 1;

        await WriteAsync(1);
    }

    [Fact]
    public async Task The_index_may_exceed_the_limit_by_an_eighth()
    {
        _used = Limit;

        await WriteAsync(Limit / 8, isIndex: true);

        await ShouldBeRefusedAsync(WriteAsync(1 + (Limit / 8), isIndex: true), 507);
    }

    [Fact]
    public async Task Without_a_reading_nothing_is_admitted()
    {
        _used = null;
        await ShouldBeRefusedAsync(WriteAsync(1), 503);

        _used = 0;

        await WriteAsync(1);
    }

    private static async Task ShouldBeRefusedAsync(Task writing, int status) => (await Should.ThrowAsync<ProblemException>(writing)).Status.ShouldBe(status);

    private async Task WriteAsync(long bytes, bool isIndex = false) =>
        (await _reserve.AdmitAsync(new Growth(bytes, isIndex), CancellationToken.None).WithPatience()).ShouldNotBeNull().Dispose();

    private async Task<IReadOnlyList<ServerMemory>> ReadAsync(CancellationToken cancellationToken)
    {
        _readings++;
        await _answer.WaitAsync(cancellationToken);
        if (_readingTakes > TimeSpan.Zero)
            _time.Advance(_readingTakes);
        return _used is null ? [] : [new("empty", Used: 0, Max: null), new("fullest", _used, Max: null)];
    }
}
