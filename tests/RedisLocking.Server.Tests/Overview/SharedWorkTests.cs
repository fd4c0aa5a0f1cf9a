using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;
using RedisLocking.Server.Overview;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Overview;

/// <summary>Tests that concurrent callers share one run of an operation, and that runs are throttled.</summary>
[Tier.Unit]
public sealed class SharedWorkTests
{
    private static readonly TimeSpan LeastRest = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<TaskCompletionSource> _runs = [];
    private readonly SharedWork _work;

    public SharedWorkTests() => _work = new SharedWork(
        () =>
        {
            var run = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _runs.Enqueue(run);
            return run.Task;
        },
        LeastRest,
        _time);

    [Fact]
    public async Task Everybody_who_asks_at_the_same_time_gets_the_same_work()
    {
        var one = _work.DoneAsync();
        var other = _work.DoneAsync(isUrgent: true);
        await EndRunAsync(1);
        await Task.WhenAll(one, other).WithPatience();
        _runs.Count.ShouldBe(1);
    }

    [Fact]
    public async Task It_rests_for_ten_times_as_long_as_it_took_unless_it_is_urgent()
    {
        var first = _work.DoneAsync();
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the run has started");
        _time.Advance(TimeSpan.FromSeconds(3));
        await EndRunAsync(1);
        await first.WithPatience();

        _time.Advance(TimeSpan.FromSeconds(29));
        await _work.DoneAsync().WithPatience();
        _runs.Count.ShouldBe(1);

        _time.Advance(TimeSpan.FromSeconds(1));
        var second = _work.DoneAsync();
        await EndRunAsync(2);
        await second.WithPatience();
        var urgent = _work.DoneAsync(isUrgent: true);
        await EndRunAsync(3);
        await urgent.WithPatience();
    }

    [Fact]
    public async Task After_a_failure_the_next_request_begins_it_again()
    {
        var first = _work.DoneAsync();
        await Eventually.BecomesTrueAsync(() => _runs.Count == 1, "the run has started");
        _runs.Last().SetException(new InvalidOperationException("no answer"));
        await Should.ThrowAsync<InvalidOperationException>(() => first.WithPatience());

        var second = _work.DoneAsync();
        await EndRunAsync(2);
        await second.WithPatience();
    }

    private async Task EndRunAsync(int number)
    {
        await Eventually.BecomesTrueAsync(() => _runs.Count == number, $"run {number} has started");
        _runs.Last().SetResult();
    }
}
