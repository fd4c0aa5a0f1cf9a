using RedisLocking.Hosting.Tests.Jobs;
using RedisLocking.Jobs;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests.Deployments;

/// <summary>Simulates up to three hosts on one clock. Occurrences are due at whole minutes, and hosts start and stop at half minutes.</summary>
internal sealed class Fleet : IAsyncDisposable
{
    private const string Name = "report";

    private static readonly TimeSpan HalfMinute = TimeSpan.FromSeconds(30);

    private readonly ManualTime _time = new(new DateTimeOffset(2030, 1, 1, 0, 0, 30, TimeSpan.Zero));
    private readonly Host?[] _hosts = new Host?[3];
    private readonly TestLocks _locks;
    private readonly MissedRuns _rule;
    private readonly Random _random;

    // A RunOutcome, which is exchanged atomically because the hosts run concurrently.
    private int _nextOutcome;

    public Fleet(MissedRuns rule, Random random)
    {
        _locks = new TestLocks(_time);
        _rule = rule;
        _random = random;
        Ledger = new Ledger(rule);
    }

    private enum RunOutcome
    {
        Complete,
        Kill,
        Stop,
    }

    public Ledger Ledger { get; }

    /// <summary>Gets the number of runs whose host was killed or stopped.</summary>
    public int Interruptions { get; private set; }

    private Release[] RunningReleases => [.. _hosts.OfType<Host>().Select(host => host.Release)];

    /// <summary>Performs a rolling deployment, which replaces one host at a time.</summary>
    public async Task RollAsync(Release release, int minutesBetweenHosts)
    {
        for (var slot = 0; slot < _hosts.Length; slot++)
        {
            await StopAsync(slot);
            await StartAsync(slot, release);
            await AdvanceAsync(minutesBetweenHosts);
        }
    }

    /// <summary>Deploys a different release to one host and then removes that host. The other hosts are unchanged.</summary>
    public async Task RunCanaryAsync(Release release, int minutes)
    {
        await StopAsync(0);
        await StartAsync(0, release);
        await AdvanceAsync(minutes);
        await StopAsync(0);
    }

    /// <summary>Stops all hosts, and starts them with the specified release after an outage.</summary>
    public async Task RecreateAsync(Release release, int minutesDown)
    {
        await StopAllAsync();
        await AdvanceAsync(minutesDown);
        await RollAsync(release, minutesBetweenHosts: 0);
    }

    public async Task AdvanceAsync(int minutes)
    {
        for (var minute = 0; minute < minutes; minute++)
        {
            // This outcome applies to the first run of this minute.
            _nextOutcome = (int)ChooseRandomOutcome();
            Ledger.OnMinute(_time.GetUtcNow() + HalfMinute, RunningReleases);
            _time.Advance(HalfMinute);
            await SettleAsync();
            _nextOutcome = (int)RunOutcome.Complete;
            _time.Advance(HalfMinute);
            await SettleAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAllAsync();
        _locks.Dispose();
    }

    private RunOutcome ChooseRandomOutcome() => _random.Next(8) switch
    {
        0 => RunOutcome.Kill,
        1 => RunOutcome.Stop,
        _ => RunOutcome.Complete,
    };

    private async Task StartAsync(int slot, Release release)
    {
        Ledger.OnStart(_time.GetUtcNow(), release);
        var host = new Host(release, new SleepDetectingClock(_time));
        _hosts[slot] = host;
        host.Server = await CronServer.StartAsync(_locks, host.Time, release.Cron, Work, options => options.MissedRuns = _rule);
        await SettleAsync();

        Task Work(JobRun run, CancellationToken cancellationToken) => WorkAsync(host, run, cancellationToken);
    }

    private async Task StopAllAsync()
    {
        for (var slot = 0; slot < _hosts.Length; slot++)
            await StopAsync(slot);
    }

    private async Task StopAsync(int slot)
    {
        if (_hosts[slot] is { Server: { } server } host)
        {
            await host.Stopping;
            await server.DisposeAsync();
        }

        _hosts[slot] = null;
    }

    /// <summary>Waits until each host is sleeping or has stopped.</summary>
    private async Task SettleAsync()
    {
        for (var slot = 0; slot < _hosts.Length; slot++)
        {
            if (_hosts[slot] is not { Server: not null } host)
                continue;
            await Task.WhenAny(host.Time.Asleep, host.Exiting.Task).WithTestTimeout();
            if (host.Exiting.Task.IsCompleted)
                await StopAsync(slot);
        }
    }

    private async Task WorkAsync(Host host, JobRun run, CancellationToken cancellationToken)
    {
        var outcome = (RunOutcome)Interlocked.Exchange(ref _nextOutcome, (int)RunOutcome.Complete);
        Ledger.RecordRun(run.Occurrence, host.Release, isComplete: outcome == RunOutcome.Complete);
        if (outcome == RunOutcome.Complete)
            return;

        Interruptions++;
        if (outcome == RunOutcome.Stop)
            host.Stopping = host.Server!.StopAsync();
        host.Exiting.SetResult();
        if (outcome == RunOutcome.Kill)
            _locks.Lose(Name);
        await Task.Delay(Timeout.Infinite, cancellationToken);
    }

    private sealed record Host(Release Release, SleepDetectingClock Time)
    {
        public CronServer? Server { get; set; }

        /// <summary>Gets or sets the shutdown that interrupts a run, whose timeout has already elapsed.</summary>
        public Task Stopping { get; set; } = Task.CompletedTask;

        public TaskCompletionSource Exiting { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
