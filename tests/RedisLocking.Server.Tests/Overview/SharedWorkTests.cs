using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Overview;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Overview;

/// <summary>Tests that concurrent callers share one run of an operation, and that runs are throttled.</summary>
[Tier.Unit]
public sealed class SharedWorkTests
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<TaskCompletionSource> _runs = [];
    private readonly SharedOperation _work;

    public SharedWorkTests() => _work = new SharedOperation(
        () =>
        {
            var run = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _runs.Enqueue(run);
            return run.Task;
        },
        MinInterval,
        _time);

    [Fact]
    public async Task Concurrent_callers_share_one_run()
    {
        var normal = _work.EnsureFreshAsync();
        var urgent = _work.EnsureFreshAsync(isUrgent: true);
        await CompleteRunAsync(1);
        await Task.WhenAll(normal, urgent).WithTestTimeout();
        _runs.Count.ShouldBe(1);
    }

    [Fact]
    public async Task Next_run_is_delayed_by_ten_times_the_last_duration_unless_urgent()
    {
        var first = _work.EnsureFreshAsync();
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the run has started");
        _time.Advance(TimeSpan.FromSeconds(3));
        await CompleteRunAsync(1);
        await first.WithTestTimeout();

        // The run took 3 seconds, so its result is reused for 30.
        _time.Advance(TimeSpan.FromSeconds(29));
        await _work.EnsureFreshAsync().WithTestTimeout();
        _runs.Count.ShouldBe(1);

        _time.Advance(TimeSpan.FromSeconds(1));
        var second = _work.EnsureFreshAsync();
        await CompleteRunAsync(2);
        await second.WithTestTimeout();
        var urgent = _work.EnsureFreshAsync(isUrgent: true);
        await CompleteRunAsync(3);
        await urgent.WithTestTimeout();
    }

    [Fact]
    public async Task Next_call_starts_a_new_run_after_a_failure()
    {
        var first = _work.EnsureFreshAsync();
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the run has started");
        _runs.Last().SetException(new InvalidOperationException("Simulated failure."));
        await Should.ThrowAsync<InvalidOperationException>(() => first.WithTestTimeout());

        var second = _work.EnsureFreshAsync();
        await CompleteRunAsync(2);
        await second.WithTestTimeout();
    }

    private async Task CompleteRunAsync(int number)
    {
        await Eventually.BecomesTrueAsync(() => _runs.Count == number, $"run {number} has started");
        _runs.Last().SetResult();
    }
}
