using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>
/// Receives each worker's calls and results, and runs the invariant checks. A result is checked when it arrives, and the other invariants after each
/// step.
/// </summary>
internal sealed class InvariantMonitor(Run run)
{
    private readonly HolderChecker _holders = new(run);
    private readonly FencingTokenChecker _tokens = new(run);
    private readonly WaitChecker _waits = new(run);
    private readonly TurnChecker _turns = new(run);
    private readonly ConflictChecker _conflicts = new(run);
    private readonly IdleLockChecker _idle = new(run);
    private readonly MinHoldChecker _minHolds = new(run);

    public StoredResponseChecker Responses { get; } = new(run);

    public ReleaseChecker Releases { get; } = new(run);

    public OverloadChecker Overloads { get; } = new(run);

    /// <summary>Gets all attempts so far, in order.</summary>
    public List<Attempt> Attempts { get; } = [];

    /// <summary>Gets the attempts that haven't completed.</summary>
    public List<Attempt> OpenAttempts { get; } = [];

    public List<Tenure> Tenures { get; } = [];

    /// <summary>Gets the tenures whose worker hasn't started its release.</summary>
    public List<Tenure> OpenTenures { get; } = [];

    public void Check()
    {
        _holders.Check();
        _tokens.Check();
        _waits.Check();
        _idle.Check();
        _minHolds.Check();
    }

    public Attempt OnRequested(Worker worker, Request request, CancellationToken cancellation)
    {
        run.Trace?.Invoke($"{worker.Name} requests {request}");
        var attempt = new Attempt(worker, request, run.Now, cancellation) { LastTokensAtStart = Array.ConvertAll(request.Names, _tokens.GetLastToken) };
        Attempts.Add(attempt);
        OpenAttempts.Add(attempt);
        return attempt;
    }

    /// <summary>Checks the result of an attempt. Returns the new tenure, or null for a conflict.</summary>
    public Tenure? OnResult(Attempt attempt, ILockLease? lease)
    {
        if (lease is null)
        {
            run.Trace?.Invoke($"{attempt.Worker.Name} gets a conflict");
            _conflicts.Check(attempt);
            Overloads.OnConflict(attempt);
            return null;
        }

        _waits.OnGranted(attempt);
        return OpenTenure(new Tenure(attempt, lease, attempt.Request.Reads, run.Now));
    }

    public Tenure OnDowngraded(Tenure writer, ILockLease reader) => OpenTenure(new Tenure(writer.Attempt, reader, reads: true, run.Now));

    public void OnAttemptCompleted(Attempt attempt)
    {
        attempt.CompletedAt = run.Now;
        OpenAttempts.Remove(attempt);
    }

    public void OnFailed(Worker worker, Exception error)
    {
        run.Trace?.Invoke($"{worker.Name} gets {error.GetType().Name}: {error.Message}");

        // Even without faults, a session can be closed while it's in use, and a lease can reach MaxHold.
        var isExpected = run.Scenario.HasSessions || (error is LockLostException && run.Scenario.MaxHold is not null);
        if (!run.Scenario.HasFaults && !run.Scenario.StartsTooSlowly && !isExpected)
            throw new InvariantViolationException($"without a fault, no call fails: {worker.Name} got '{error.Message}'");
    }

    public void OnReleasing(Tenure tenure)
    {
        run.Trace?.Invoke($"{tenure.Attempt.Worker.Name} releases its {(tenure.Parts.All(part => part.IsHeld) ? "" : "lost ")}lease");
        _holders.CheckWasNotLost(tenure);
        _minHolds.OnReleasing(tenure);
        _waits.OnReleasing(tenure);
        CloseTenure(tenure);
    }

    public void OnReleased(Tenure tenure, bool wasHeld)
    {
        run.Trace?.Invoke($"the release of {tenure.Attempt.Worker.Name} returns {wasHeld}");
        _holders.CheckRelease(tenure, wasHeld);
        if (wasHeld)
            Releases.OnSucceeded(tenure);
    }

    private Tenure OpenTenure(Tenure tenure)
    {
        run.Trace?.Invoke($"{tenure.Attempt.Worker.Name} acquires the lock as {string.Join(" and ", tenure.Parts.Select(Describe))}");

        // An upgrade or downgrade replaces the worker's current lease.
        if (OpenTenures.Find(open => open.Attempt.Worker == tenure.Attempt.Worker) is { } replaced)
        {
            CloseTenure(replaced);
            replaced.ReleaseCompletedAt = run.Now;
        }

        Tenures.Add(tenure);
        OpenTenures.Add(tenure);
        _tokens.OnGranted(tenure);
        _holders.OnGranted(tenure);
        _turns.OnGranted(tenure);
        return tenure;

        static string Describe(RedisLease part) => $"{part.Entry.Id}, with token {part.FencingToken}";
    }

    private void CloseTenure(Tenure tenure)
    {
        tenure.ReleaseStartedAt = run.Now;
        tenure.RunningTimeAtRelease = tenure.Process.RunningTime;
        OpenTenures.Remove(tenure);
    }
}
