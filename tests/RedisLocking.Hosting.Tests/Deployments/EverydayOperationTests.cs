using RedisLocking.Hosting.Tests.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>
/// Deploys, stops, kills and pauses the processes of an application with a job and a leader. Every instance must start, each occurrence must
/// complete exactly once, and the tasks of two leaders can overlap only after a pause.
/// </summary>
[Tier.System]
public sealed partial class EverydayOperationTests : IAsyncLifetime
{
    private const string OriginalClass = "Report";
    private const string RenamedClass = "RenamedReport";

    private readonly RecordedCompletions _completions = new();
    private readonly List<DeployedInstance> _instances = [];
    private RedisServer _redis = null!;

    public async ValueTask InitializeAsync()
    {
        _redis = await RedisServer.StartAsync();
        await _completions.WatchAsync(_redis);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
            await instance.DisposeAsync();
        _completions.Dispose();
        await _redis.DisposeAsync();
    }

    [Fact]
    public Task Job_and_leader_continue_through_deployments_that_rename_the_job_class() => RunDeploymentsAsync(OriginalClass, RenamedClass);

    [Fact]
    [Extended]
    public Task Job_and_leader_continue_through_deployments_with_the_same_job_class() => RunDeploymentsAsync(OriginalClass, OriginalClass);

    [Fact]
    public async Task Long_run_is_restarted_after_a_stop_a_Docker_kill_a_crash_and_a_pause()
    {
        await StartAsync(OriginalClass);

        // The stopping instance cancels the run, and then stops its other services.
        var (instance, occurrence) = await StartLongRunAndStandbyAsync("cancelable");
        await instance.StopAsync();
        (await WaitForFinishingAttemptAsync(occurrence)).ShouldBe(1);

        (instance, occurrence) = await StartLongRunAndStandbyAsync("stubborn");
        await StopAndKillAsync(instance, TimeSpan.FromSeconds(10));
        (await WaitForFinishingAttemptAsync(occurrence)).ShouldBe(1);

        (instance, occurrence) = await StartLongRunAndStandbyAsync("cancelable");
        await instance.KillAsync();
        (await WaitForFinishingAttemptAsync(occurrence)).ShouldBe(2);

        (instance, occurrence) = await StartLongRunAndStandbyAsync("cancelable");
        await PauseAsLeaderAsync(instance);
        (await WaitForFinishingAttemptAsync(occurrence)).ShouldBe(2);
        var standby = _instances[^1];
        await WaitUntilWorkingAsync(standby);
        instance.ResumeAfterTakeover(standby.LeaderSteps.Last().FencingToken);
        await standby.StopAsync();
        await WaitUntilWorkingAsync(instance);

        await VerifyHistoryAsync();
    }

    [Theory]
    [Extended]
    [InlineData(0, 2)]
    [InlineData(10, 1)]
    [InlineData(30, 1)]
    public async Task Renamed_class_restarts_a_long_run_whose_process_was_killed(int gracePeriodSeconds, int expectedAttempt)
    {
        var old = await StartAsync(OriginalClass);
        var occurrence = await StartLongRunAsync(old, "stubborn");
        if (gracePeriodSeconds == 0)
            await old.KillAsync();
        else
            await StopAndKillAsync(old, TimeSpan.FromSeconds(gracePeriodSeconds));

        var renamed = await StartAsync(RenamedClass);

        await Eventually.BecomesTrueAsync(() => renamed.FinishedRuns.Any(), "the reservation has expired", TimeSpan.FromMinutes(3));
        (await WaitForFinishingAttemptAsync(occurrence)).ShouldBe(expectedAttempt);
        await VerifyHistoryAsync();
    }

    private async Task RunDeploymentsAsync(string firstClass, string secondClass)
    {
        DeployedInstance[] running = [await StartAsync(firstClass), await StartAsync(firstClass)];
        await WaitUntilWorkingAsync(running);

        // A rolling deployment, and its rollback.
        running = await RollAsync(running, secondClass);
        running = await RollAsync(running, firstClass);

        // A blue-green deployment starts all new instances before it stops the old ones.
        DeployedInstance[] green = [await StartAsync(secondClass), await StartAsync(secondClass)];
        await WaitUntilWorkingAsync([.. running, .. green]);
        await Task.WhenAll(running.Select(instance => instance.StopAsync()));
        await WaitUntilWorkingAsync(green);

        // A stop-and-start deployment misses at least one occurrence.
        await Task.WhenAll(green.Select(instance => instance.StopAsync()));
        await Task.Delay(TimeSpan.FromSeconds(1));
        await WaitUntilWorkingAsync(await StartAsync(firstClass));

        await VerifyHistoryAsync();
    }

    private async Task<DeployedInstance[]> RollAsync(DeployedInstance[] oldInstances, string jobClass)
    {
        List<DeployedInstance> newInstances = [];
        foreach (var old in oldInstances)
        {
            newInstances.Add(await StartAsync(jobClass));
            await old.StopAsync();
        }

        await WaitUntilWorkingAsync([.. newInstances]);
        return [.. newInstances];
    }

    private async Task<DeployedInstance> StartAsync(string jobClass)
    {
        var instance = await DeployedInstance.LaunchAsync(_redis, jobClass);
        _instances.Add(instance);
        await Eventually.BecomesTrueAsync(() => instance.HasStarted || instance.Exited.IsCompleted, "the startup has completed", TestTimeouts.LongOperation);
        instance.HasStarted.ShouldBeTrue();
        return instance;
    }

    /// <summary>Starts a long run on the only running instance, and then starts a second instance.</summary>
    private async Task<(DeployedInstance Instance, long Occurrence)> StartLongRunAndStandbyAsync(string kind)
    {
        var instance = _instances.Single(static candidate => !candidate.Exited.IsCompleted);
        var occurrence = await StartLongRunAsync(instance, kind);
        await StartAsync(OriginalClass);
        return (instance, occurrence);
    }

    private async Task<long> StartLongRunAsync(DeployedInstance instance, string kind)
    {
        await _redis.CliAsync("RPUSH", "long-runs", kind);
        await Eventually.BecomesTrueAsync(() => instance.LongRuns.Any(), "the long run has started");
        return instance.LongRuns.Single();
    }

    // The delay is the platform's grace period, which is the subject of the test.
    private static async Task StopAndKillAsync(DeployedInstance instance, TimeSpan gracePeriod)
    {
        instance.Process.Terminate();
        await Task.Delay(gracePeriod);
        await instance.KillAsync();
    }

    private static async Task PauseAsLeaderAsync(DeployedInstance instance)
    {
        var previousSteps = instance.LeaderSteps.Count();
        await Eventually.BecomesTrueAsync(() => instance.LeaderSteps.Count() > previousSteps, "the instance leads");
        instance.Process.Pause();
    }

    /// <summary>Waits until the instances have both finished another run of the job and led.</summary>
    private static async Task WaitUntilWorkingAsync(params DeployedInstance[] instances)
    {
        var previousRuns = CountRuns();
        var previousSteps = CountLeaderSteps();
        await Eventually.BecomesTrueAsync(() => CountRuns() > previousRuns && CountLeaderSteps() > previousSteps, "the job and the leader run");

        int CountRuns() => instances.Sum(instance => instance.FinishedRuns.Count());

        int CountLeaderSteps() => instances.Sum(instance => instance.LeaderSteps.Count());
    }

    private async Task<long> WaitForFinishingAttemptAsync(long occurrence)
    {
        await Eventually.BecomesTrueAsync(() => GetAttempts().Any(), "the occurrence has run again");
        return GetAttempts().First();

        IEnumerable<long> GetAttempts() =>
            _instances.SelectMany(instance => instance.FinishedRuns).Where(run => run.Occurrence == occurrence).Select(run => run.Attempt);
    }

    private async Task VerifyHistoryAsync()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        await Eventually.BecomesTrueAsync(() => _completions.Occurrences.Any(occurrence => occurrence >= now), "the job has caught up");
        await Task.WhenAll(_instances.Where(instance => !instance.Exited.IsCompleted).Select(instance => instance.StopAsync()));

        var completed = _completions.Occurrences;
        completed.ShouldBe(Enumerable.Range(0, completed.Count).Select(offset => completed[0] + offset));
        completed.ShouldBeSubsetOf(_instances.SelectMany(instance => instance.FinishedRuns).Select(run => run.Occurrence));

        var leaderTokens = _instances
            .SelectMany(instance => instance.LeaderSteps.Where(step => !instance.IsStepOfPausedLeader(step)))
            .OrderBy(step => step.Timestamp)
            .Select(step => step.FencingToken)
            .ToList();
        leaderTokens.Distinct().Count().ShouldBeGreaterThan(1);
        leaderTokens.ShouldBeInOrder();
    }
}
