using RedisLocking.Hosting.Tests.Deployments;
using RedisLocking.Jobs;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>
/// Runs a real host through random outages, schedule changes, and long or interrupted runs. The overdue verdict is compared with a model that
/// lists the unstarted occurrences as they pass, and uses neither the job record nor the cron parser.
/// </summary>
[Tier.System, CpuIntensive]
public sealed class OverdueOracleTests
{
    private const int Steps = 2_000;

    // No two schedules have a common occurrence, so a schedule change discards all missed ones.
    private static readonly int[][] Schedules = [[0], [2, 22, 42], [1, 3, 5, 7, 19, 31, 33, 45]];

    private readonly ManualTime _time = new(new DateTimeOffset(2030, 1, 1, 0, 0, 30, TimeSpan.Zero));
    private readonly List<DateTimeOffset> _unstarted = [];
    private int[] _dueMinutes = [];
    private TaskCompletionSource<Run> _run = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 24)];

    private bool IsRunning => _run.Task.IsCompleted;

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Job_is_overdue_exactly_if_it_is_idle_and_an_occurrence_is_unstarted_for_five_minutes(int seed)
    {
        var random = new Random(seed);
        var rule = Enum.GetValues<MissedRuns>()[seed % 3];
        await using var locks = new InMemoryLockProvider(timeProvider: _time);
        var verdicts = new HashSet<bool>();
        Instance? instance = await StartAsync(locks, Schedules[0], rule);

        for (var step = 0; step < Steps; step++)
        {
            await AdvanceAsync(instance);
            var startsOrStops = random.Next(40) == 0;
            if (startsOrStops && instance is null)
            {
                instance = await StartAsync(locks, Schedules[random.Next(Schedules.Length)], rule);
            }
            else if (startsOrStops)
            {
                await StopAsync(instance);
                instance = null;
            }
            else if (IsRunning && random.Next(8) == 0)
            {
                await CompleteRunAsync(instance);
            }

            var expected = !IsRunning && _unstarted.Any(due => _time.GetUtcNow() - due >= TimeSpan.FromMinutes(5));
            var job = (await locks.Administration.ListJobsAsync()).Jobs.Single();
            OverdueJobs.IsOverdue(job).ShouldBe(expected, $"step {step}: {job}");
            verdicts.Add(expected);
        }

        await StopAsync(instance);
        verdicts.Count.ShouldBe(2);
    }

    private async Task<Instance> StartAsync(ILockProvider locks, int[] dueMinutes, MissedRuns rule)
    {
        if (dueMinutes != _dueMinutes)
            _unstarted.Clear();
        _dueMinutes = dueMinutes;

        var clock = new SleepDetectingClock(_time);
        var server = await CronServer.StartAsync(locks, clock, $"{string.Join(',', dueMinutes)} * * * *", WorkAsync, job => job.MissedRuns = rule);
        var instance = new Instance(server, clock);
        await SettleAsync(instance);
        return instance;
    }

    private async Task StopAsync(Instance? instance)
    {
        if (instance is not null)
            await instance.Server.DisposeAsync();
        _run = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private Task AdvanceAsync(Instance? instance)
    {
        _time.Advance(TimeSpan.FromSeconds(30));
        var now = _time.GetUtcNow();
        if (now.Second == 0 && _dueMinutes.Contains(now.Minute))
            _unstarted.Add(now);
        return SettleAsync(instance);
    }

    private async Task CompleteRunAsync(Instance? instance)
    {
        var run = await _run.Task;
        _run = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _unstarted.Clear();
        run.Completion.SetResult();
        await SettleAsync(instance);
    }

    /// <summary>Waits until the instance is sleeping or running the job.</summary>
    private async Task SettleAsync(Instance? instance)
    {
        if (instance is not null)
            await Task.WhenAny(instance.Clock.Asleep, _run.Task).WithTestTimeout();
        if (!IsRunning)
            return;

        var run = await _run.Task;
        _unstarted.RemoveAll(due => due <= run.Occurrence);
    }

    private Task WorkAsync(JobRun run, CancellationToken cancellationToken)
    {
        var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _run.SetResult(new Run(run.Occurrence, completion));
        return completion.Task.WaitAsync(cancellationToken);
    }

    private sealed record Instance(CronServer Server, SleepDetectingClock Clock);

    private sealed record Run(DateTimeOffset Occurrence, TaskCompletionSource Completion);
}
