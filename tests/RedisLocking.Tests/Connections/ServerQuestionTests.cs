using RedisLocking.Connections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests query timeouts. A false timeout could cause the spare client to be replaced while renewals need it.</summary>
[Tier.Unit]
public sealed class ServerQuestionTests
{
    private readonly ManualTime _time = new();
    private readonly TaskCompletionSource<string> _call = new();

    [Fact]
    public async Task An_answer_counts_although_a_starved_pool_runs_its_timeout_first()
    {
        var timeout = _call.Task.ContinueWith(
            _ => _time.Advance(ServerQuestion.AnswerTimeout), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        var asking = AskAsync();

        _call.SetResult("PONG");

        await timeout;
        (await asking).ShouldBe(("PONG", null));
    }

    [Fact]
    public async Task Without_an_answer_the_question_times_out()
    {
        var asking = AskAsync();

        _time.Advance(ServerQuestion.AnswerTimeout);

        (await asking).Failure.ShouldBeOfType<TimeoutException>();
    }

    private Task<(string? Answer, Exception? Failure)> AskAsync() =>
        ServerQuestion.AskAsync(() => _call.Task, new MonotonicClock(_time), CancellationToken.None);
}
