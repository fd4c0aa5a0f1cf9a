using RedisLocking.Core.Locks;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.Invariants;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Simulates application code that acquires, holds, and releases a lock a few times, and reports each call and result to the checkers.</summary>
internal sealed class Worker(Run run, Process process, int number)
{
    private static readonly string MainQueue = Request.GetKey(Request.MainLock) + LockKeys.QueueSuffix;

    private readonly WorkerBehavior _behavior = new(run, process, number);
    private TaskCompletionSource? _workCompletion;

    public Process Process => process;

    public string Name { get; } = $"{process.Name}.{number}";

    public bool IsDone { get => field || process.HasExited; private set; }

    private InvariantMonitor Checks => run.Checks;

    public async Task RunAsync()
    {
        for (var remainingRounds = _behavior.ChooseRoundCount(); remainingRounds > 0; remainingRounds--)
        {
            await process.DelayAsync(_behavior.ChooseRestTime());
            try
            {
                if (process.ClosingSince is null)
                    await RunRoundAsync();
            }
            catch (Exception error) when (error is LockException or ObjectDisposedException)
            {
                Checks.OnFailed(this, error);
            }
        }

        IsDone = true;
    }

    /// <summary>Makes the worker finish its work under the lock soon, like a handler whose cancellation token is canceled.</summary>
    public void Stop()
    {
        if (_workCompletion is not { } workCompletion)
            return;

        var maxDelay = run.Scenario.StopsSlowly ? 4 * run.Scenario.Latency : run.Scenario.Latency;
        process.Schedule(run.Dice.UpTo(maxDelay), () => workCompletion.TrySetResult());
    }

    private async Task RunRoundAsync()
    {
        var request = _behavior.ChooseRequest();
        if (_behavior.UsesSession())
        {
            var session = await process.GetSessionAsync();
            request = request with { Session = session, Options = new LeaseOptions() };
        }
        else if (_behavior.UsesAttribute())
        {
            request = request with { IsFromAttribute = true };
        }

        if (run.Scenario.HasIdempotentRequests && request.Names is [Request.MainLock])
            request = request with { Idempotent = new IdempotentWork(run, process) };
        var tenure = await AcquireAsync(request);
        if (tenure is null)
            return;

        try
        {
            if (request.Idempotent is { } idempotent)
                await idempotent.RunAsync(tenure, WorkAsync);
            else
                await WorkAsync();

            while (request is { Names: [Request.MainLock], Options.MinHold: null } && _behavior.ChangesMode())
            {
                tenure = await ChangeModeAsync(tenure);
                await WorkAsync();
            }
        }
        finally
        {
            await ReleaseAsync(tenure);
        }
    }

    private async Task<Tenure?> AcquireAsync(Request request)
    {
        using var acquisition = request.IsFromAttribute ? RequestAcquisition.Start() : null;
        using var cancellation = new CancellationTokenSource();
        var attempt = Checks.OnRequested(this, request, cancellation.Token);
        if (_behavior.ChooseCancellationDelay() is { } cancellationDelay)
            process.Schedule(cancellationDelay, CancelIfOpen);
        try
        {
            var lease = await request.SendAsync(process.Locks, run.Scenario, cancellation.Token);
            return Checks.OnResult(attempt, lease);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            run.Trace?.Invoke($"{Name} is canceled");
            return null;
        }
        catch (LockUnavailableException failure)
        {
            Checks.Overloads.OnUnavailable(attempt, failure);
            throw;
        }
        finally
        {
            Checks.OnAttemptCompleted(attempt);
        }

        void CancelIfOpen()
        {
            if (attempt.CompletedAt is null)
                cancellation.Cancel();
        }
    }

    private async Task<Tenure> ChangeModeAsync(Tenure tenure)
    {
        if (tenure.Reads)
        {
            var upgrade = tenure.Attempt.Request with { Reads = false, Wait = _behavior.ChooseWait(), Upgraded = tenure.Lease, IsFromAttribute = false };
            var upgraded = await AcquireAsync(upgrade);
            return upgraded ?? tenure;
        }

        run.Trace?.Invoke($"{Name} downgrades");
        tenure.IsDowngrading = true;
        var readLease = await tenure.Lease.DowngradeAsync();
        return Checks.OnDowngraded(tenure, readLease);
    }

    private Task WorkAsync()
    {
        var workCompletion = new TaskCompletionSource();
        _workCompletion = workCompletion;
        var holdTime = process.ClosingSince is null ? _behavior.ChooseHoldTime() : TimeSpan.Zero;
        process.Schedule(holdTime, () => workCompletion.TrySetResult());
        return workCompletion.Task;
    }

    private void PauseNextWaiter()
    {
        if (run.Servers[0].Keys[MainQueue]?.Members is [var head, ..])
            run.GetProcess(head.Name).Pause(TimeSpan.FromSeconds(5));
    }

    private async Task ReleaseAsync(Tenure tenure)
    {
        _workCompletion = null;
        Checks.OnReleasing(tenure);
        if (run.Scenario is { StallsHandoffs: true, HaveFaultsStopped: false })
            PauseNextWaiter();
        try
        {
            if (_behavior.ReleasesInBackground())
            {
                await tenure.Lease.DisposeAsync();
            }
            else
            {
                var wasHeld = await tenure.Lease.ReleaseAsync();
                Checks.OnReleased(tenure, wasHeld);
            }
        }
        finally
        {
            tenure.ReleaseCompletedAt = run.Now;
        }
    }
}
