using System.Collections.Concurrent;
using System.Diagnostics;
using RedisLocking.Hosting.Tests.Deployments;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

// Covers an operator's retry, and the telemetry of an attempt.
public sealed partial class CronJobTests
{
    [Fact]
    public async Task Each_retry_of_an_abandoned_occurrence_causes_one_attempt_within_a_minute()
    {
        var time = new SleepDetectingClock(_time);
        await using var server = await CronServer.StartAsync(_locks, time, "1 0 * * *", FailTwice, options => options.MaxAttempts = 1);
        await time.Asleep.WithTestTimeout();
        _time.Advance(TimeUntilFirstMinute);

        for (var attempts = 1; attempts <= 2; attempts++)
        {
            await Eventually.BecomesTrueAsync(() => server.Log.Count("is abandoned") == attempts, "the occurrence is abandoned");
            await time.Asleep.WithTestTimeout();
            (await _locks.Administration.RetryJobAsync("report", Midnight + Minute, attempts)).ShouldBe(JobRetryOutcome.Accepted);
            _time.Advance(Minute);
        }

        await Eventually.BecomesTrueAsync(() => server.Log.Count("has completed job") == 1, "the retry succeeds");
        _runs.ShouldBe(["00:01 #1", "00:01 #2", "00:01 #3"]);
    }

    [Fact]
    public async Task Each_attempt_has_a_root_span_a_log_scope_and_a_duration_even_if_a_listener_throws()
    {
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "RedisLocking",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStopped = ThrowIfFromThisTest,
        };
        ActivitySource.AddActivityListener(listener);
        using var startup = new Activity("startup").Start();
        await using var server = await CronServer.StartAsync(_locks, _time, EachMinute, Work, options => options.RetryDelay = TimeSpan.Zero);
        using var measurements = new Measurements(server.Meters);
        await _time.UntilArmedAsync();

        _time.Advance(TimeUntilFirstMinute);
        await WaitUntilNextDueAsync(2, server);

        server.Log.Count("has completed job").ShouldBe(1);
        spans.ShouldAllBe(span => span.OperationName == "job.run" && span.ParentId == null);
        spans.Select(span => span.Status).ShouldBe([ActivityStatusCode.Error, ActivityStatusCode.Error, ActivityStatusCode.Unset]);
        spans.Last().TagObjects.Select(tag => tag.Value).ShouldBe(["report", "2030-01-01T00:01:00Z", 3, "succeeded"]);
        measurements.Count("redislocking.job.duration", "redislocking.job.name=report redislocking.job.outcome=failed").ShouldBe(2);
        measurements.Count("redislocking.job.duration", "redislocking.job.name=report redislocking.job.outcome=succeeded").ShouldBe(1);
        var failure = server.Log.Collector.GetSnapshot().First(entry => entry.Exception is IOException);
        failure.Scopes.Select(scope => scope?.ToString()).ShouldBe(["Job 'report' for 2030-01-01 00:01:00Z, attempt 1"]);

        Task Work(JobRun run, CancellationToken cancellationToken)
        {
            spans.Enqueue(Activity.Current!);
            return FailTwice(run, cancellationToken);
        }

        void ThrowIfFromThisTest(Activity span)
        {
            if (spans.Contains(span))
                throw new InvalidOperationException("The exporter has failed.");
        }
    }

    private Task FailTwice(JobRun run, CancellationToken cancellationToken)
    {
        Record(run);
        return run.Attempt <= 2 ? throw new IOException("The database is unavailable.") : Task.CompletedTask;
    }
}
