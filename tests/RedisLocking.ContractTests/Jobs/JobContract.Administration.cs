using RedisLocking.Jobs;

namespace RedisLocking.ContractTests.Jobs;

// Covers listing jobs and retrying an occurrence.
public abstract partial class JobContract<TFixture>
{
    [Fact]
    public async Task Job_list_filters_by_a_literal_prefix_and_shows_a_paused_job_as_abandoned()
    {
        var failing = Locks.Job("a*{1}", new() { MaxAttempts = 1, Scheduler = new("Shop") { Schedule = "@daily" } });
        await Should.ThrowAsync<IOException>(() => failing.RunOnceAsync(Monday, Fail));
        await Locks.Job("ab").RunOnceAsync(Monday, Succeed);
        await using var pause = await OtherLocks.Mutex("a*{1}", new() { Owner = "maintenance" }).AcquireAsync(TimeSpan.FromMinutes(1));

        var job = await GetOnlyJobAsync("a*");

        job.Name.ShouldBe(failing.Name);
        job.State.ShouldBe(JobState.Abandoned);
        job.Schedule.ShouldBe("@daily");
        job.Holder.ShouldNotBeNull().Owner.ShouldBe("maintenance");
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    [Tier.System]
    public async Task Random_runs_and_retries_match_the_model(int seed, int maxAttempts)
    {
        TaskStatus[] results = [TaskStatus.RanToCompletion, TaskStatus.Canceled, .. Enumerable.Repeat(TaskStatus.Faulted, 5)];
        var random = new Random(seed);
        var model = new JobModel(maxAttempts);
        var job = Locks.Job("report", new() { MaxAttempts = maxAttempts });
        var highestAttempt = 0;
        await job.RegisterAsync();

        for (var step = 0; step < 150; step++)
        {
            // Some calls are late, so they refer to the previous occurrence or to a previous number of attempts.
            var occurrence = Monday.AddDays((step / 15) - NextLag());
            var attempts = Math.Max(model.CountAttempts(occurrence) - NextLag(), 0);
            if (random.Next(5) < 2)
                (await Administration.RetryJobAsync("report", occurrence, attempts)).ShouldBe(model.Retry(occurrence, attempts), $"step {step}");
            else if (model.FindRejection(occurrence) is { } rejection)
                (await job.RunOnceAsync(occurrence, MustNotRun)).ShouldBe(rejection, $"step {step}");
            else
                await RunAndRecordAsync(job, model, occurrence, results[random.Next(results.Length)]);

            var listed = await GetOnlyJobAsync();
            listed.State.ShouldBe(model.State, $"step {step}");
            listed.Status.IsRetryRequested.ShouldBe(model.IsRetryRequested, $"step {step}");
            highestAttempt = Math.Max(highestAttempt, listed.Status.Attempts);
        }

        highestAttempt.ShouldBeGreaterThan(maxAttempts, "the sequence must include the retry of an abandoned occurrence");

        int NextLag() => random.Next(6) == 0 ? 1 : 0;
    }

    private async Task RunAndRecordAsync(IDistributedJob job, JobModel model, DateTimeOffset occurrence, TaskStatus result)
    {
        using var shutdown = new CancellationTokenSource();
        (int Attempt, JobState State, JobRetryOutcome Retry) observed = default;
        Task call = job.RunOnceAsync(occurrence, WorkAsync, shutdown.Token);
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        call.Status.ShouldBe(result);
        observed.ShouldBe((model.CountAttempts(occurrence) + 1, JobState.Running, JobRetryOutcome.Running));
        model.RecordRun(occurrence, result);

        async Task WorkAsync(JobRun run, CancellationToken cancellationToken)
        {
            var listed = await GetOnlyJobAsync();
            var retry = await OtherAdministration.RetryJobAsync(job.Name, occurrence, run.Attempt, cancellationToken);
            observed = (run.Attempt, listed.State, retry);
            if (result == TaskStatus.Faulted)
                await Fail(run, cancellationToken);
            if (result == TaskStatus.Canceled)
                await shutdown.CancelAsync();
            shutdown.Token.ThrowIfCancellationRequested();
        }
    }

    private async Task<JobInfo> GetOnlyJobAsync(string prefix = "")
    {
        var jobs = new List<JobInfo>();
        string? cursor = null;
        do
        {
            var page = await Administration.ListJobsAsync(prefix, cursor, ILockAdministration.MaxPageSize);
            jobs.AddRange(page.Jobs);
            cursor = page.Next;
        }
        while (cursor is not null);

        return jobs.DistinctBy(job => job.Name).ShouldHaveSingleItem();
    }
}
