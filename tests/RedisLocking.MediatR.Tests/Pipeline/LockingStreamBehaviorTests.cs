using System.Runtime.CompilerServices;
using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

[Tier.Unit]
public sealed class LockingStreamBehaviorTests : IAsyncDisposable
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    private readonly TestApp _app = new();
    private readonly List<string> _seen = [];

    public LockingStreamBehaviorTests()
    {
        _app.Services.Configure<LockPolicies>(policies =>
        {
            policies.Default = new LockPolicy { MaxHold = MaxHold };
            policies.Add("strict", new LockPolicy { MaxHold = MaxHold, WhenLost = WhenLost.Abort });
        });
        _app.Stream<Report, int>((report, ct) => StreamLinesAsync(report.Lines, ct));
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Lock_is_held_from_the_first_item_until_the_stream_completes()
    {
        var stream = _app.Sender.CreateStream(new Report(3));
        await _app.ShouldBeFreeAsync("report");

        await foreach (var _ in stream)
            await _app.ShouldBeHeldAsync("report");

        await _app.ShouldBeFreeAsync("report");
    }

    [Fact]
    public async Task Lease_is_visible_to_the_stream_handler_but_not_to_the_reader()
    {
        await foreach (var item in _app.Sender.CreateStream(new Report(3)))
        {
            _app.Accessor.Lease.ShouldBeNull();
            await Task.Yield();
        }

        _seen.ShouldBe(["1: report", "2: report", "3: report", "end: report"]);
    }

    [Fact]
    public async Task Lock_is_released_when_the_reader_stops_early()
    {
        await foreach (var item in _app.Sender.CreateStream(new Report(3)))
        {
            if (item == 2)
                break;
        }

        await _app.ShouldBeFreeAsync("report");
        _seen.ShouldBe(["1: report", "2: report", "end: report"]);
    }

    [Fact]
    public async Task Enumerating_a_stream_throws_a_conflict_when_the_lock_is_held()
    {
        await using var held = await _app.Locks.Mutex("report").TryAcquireAsync();

        var conflict = await Should.ThrowAsync<LockConflictException>(() => _app.Sender.CreateStream(new Report(3)).ToListAsync().AsTask());

        conflict.Name.ShouldBe("report");
        _seen.ShouldBeEmpty();
    }

    [Fact]
    public async Task Lock_is_released_when_the_stream_throws()
    {
        // A negative line count makes the stream throw.
        await Should.ThrowAsync<InvalidDataException>(() => _app.Sender.CreateStream(new Report(-1)).ToListAsync().AsTask());

        await _app.ShouldBeFreeAsync("report");
    }

    [Fact]
    public async Task Stream_is_canceled_when_the_lease_is_lost()
    {
        await using var reader = _app.Sender.CreateStream(new Report(int.MaxValue)).GetAsyncEnumerator();
        (await reader.MoveNextAsync()).ShouldBeTrue();

        _app.Time.Advance(MaxHold);

        // The cancellation token is canceled on the thread pool, so more items can arrive until then.
        var lost = await Should.ThrowAsync<LockLostException>(ReadToTheEndAsync().WithTestTimeout());
        lost.Name.ShouldBe("report");

        async Task ReadToTheEndAsync()
        {
            while (await reader.MoveNextAsync())
                await Task.Yield();
        }
    }

    [Fact]
    public async Task Reader_cancellation_is_not_reported_as_a_lost_lock()
    {
        using var caller = new CancellationTokenSource();
        await using var reader = _app.Sender.CreateStream(new Report(3), caller.Token).GetAsyncEnumerator();
        (await reader.MoveNextAsync()).ShouldBeTrue();

        await caller.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(async () => await reader.MoveNextAsync());
        await _app.ShouldBeFreeAsync("report");
    }

    [Fact]
    public async Task Stream_that_ignores_lease_loss_throws_when_the_policy_is_Abort()
    {
        _app.Stream<StrictReport, int>((_, _) => AsyncEnumerable.Range(1, 3));
        await using var reader = _app.Sender.CreateStream(new StrictReport()).GetAsyncEnumerator();
        (await reader.MoveNextAsync()).ShouldBeTrue();

        _app.Time.Advance(MaxHold);

        await Should.ThrowAsync<LockLostException>(async () => await reader.MoveNextAsync());
    }

    [Fact]
    public async Task Stream_without_a_lock_passes_through()
    {
        _app.Stream<PlainReport, int>((_, _) => AsyncEnumerable.Range(1, 3));

        (await _app.Sender.CreateStream(new PlainReport()).ToListAsync()).ShouldBe([1, 2, 3]);
    }

    /// <summary>Yields the line numbers and records the lease that each step sees. A negative count makes the stream throw.</summary>
    private async IAsyncEnumerable<int> StreamLinesAsync(int count, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        try
        {
            if (count < 0)
                throw new InvalidDataException("no");
            for (var line = 1; line <= count; line++)
            {
                await Task.Yield();
                cancellationToken.ThrowIfCancellationRequested();
                _seen.Add($"{line}: {_app.Accessor.Lease?.Name}");
                yield return line;
            }
        }
        finally
        {
            _seen.Add($"end: {_app.Accessor.Lease?.Name}");
        }
    }

    [Locked("report")]
    private sealed record Report(int Lines) : IStreamRequest<int>;

    [Locked("report", Policy = "strict")]
    private sealed record StrictReport : IStreamRequest<int>;

    private sealed record PlainReport : IStreamRequest<int>;
}
