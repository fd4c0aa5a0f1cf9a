using RedisLocking.Leases;
using RedisLocking.Waiting;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Application code: it acquires the lock, holds it and releases it, a few times. It checks that each of its calls ends as promised.</summary>
internal sealed class Worker(Run run, Process process, string name)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMicroseconds(10);

    // The timing wheel is up to 6 ms late, for each call of a chain.
    private static readonly TimeSpan Slack = TimeSpan.FromMilliseconds(30);

    private int _turns = run.Dice.Between(1, run.Scenario.IsCrowded ? 6 : 4);
    private Acquire? _acquire;
    private Release? _release;

    public Process Process => process;

    public string Name => name;

    public bool IsDone { get => field || process.HasCrashed; private set; }

    /// <summary>The lease from its grant until the worker releases it.</summary>
    public RedisLease? Lease { get; private set; }

    /// <summary>Whether its last request was that of a reader.</summary>
    public bool Reads { get; private set; }

    public bool IsWaiting => _acquire is { Call.IsCompleted: false };

    /// <summary>Its position among the waiters of its process. Null if its last request had no wait.</summary>
    public Arrival? Arrival { get; private set; }

    private Scenario Scenario => run.Scenario;

    private Dice Dice => run.Dice;

    /// <summary>The time for which the process has run.</summary>
    private TimeSpan RunningTime => run.Now - process.Paused;

    public void NextTurn()
    {
        if (_turns-- == 0)
            IsDone = true;
        else
            process.After(Dice.Chance(Scenario.IsCrowded ? 0.8 : 0.5) ? TimeSpan.Zero : Dice.Scale(Moment, TimeSpan.FromSeconds(2)), BeginAcquire);
    }

    /// <summary>Called after each step, in place of a continuation on the thread pool.</summary>
    public void Look()
    {
        if (process.HasCrashed)
            return;
        if (_acquire is { } acquire)
            LookAt(acquire);
        if (_release is { } release)
            LookAt(release);
    }

    private void BeginAcquire()
    {
        if (process.IsClosed)
        {
            IsDone = true;
            return;
        }

        var wait = Scenario.IsPatient ? Timeout.InfiniteTimeSpan : Dice.OneOf(TimeSpan.Zero, GivingUpTime(TimeSpan.FromSeconds(10)), Dice.UpTo(TimeSpan.FromSeconds(10)), Timeout.InfiniteTimeSpan);
        var terms = Dice.Chance(0.1) ? Scenario.Terms with { Owner = name } : Scenario.Terms;
        if (Scenario.MinHold is not null && !process.Wake.IsOlder && Dice.Chance(0.5))
            terms = terms with { MinHold = Scenario.MinHold };
        var cancellation = Dice.Chance(Scenario.IsCrowded ? 0.4 : 0.2) ? new CancellationTokenSource() : null;
        var token = cancellation?.Token ?? CancellationToken.None;
        Reads = Scenario.HasReaders && Dice.Chance(0.6);
        Arrival = wait == TimeSpan.Zero ? null : run.Referee.OnWaiting(this, terms);
        run.Trace?.Invoke($"{name} requests the lock{(Reads ? " to read" : "")}, and waits {(wait < TimeSpan.Zero ? "without end" : $"{wait.TotalMilliseconds:0.###} ms")}");
        _acquire = new Acquire(wait, run.Now, RunningTime, run.Referee.LastToken, process.AcquireAsync(Reads, terms, wait, token), token);
        if (cancellation is not null)
            process.After(GivingUpTime(TimeSpan.FromSeconds(3)), cancellation.Cancel);
    }

    // In a crowd, waiters leave while permits pass, and leave their tokens and places to later ones.
    private TimeSpan GivingUpTime(TimeSpan longest) => Scenario.IsCrowded ? Moment + Dice.UpTo(6 * Scenario.Latency) : Dice.Scale(Moment, longest);

    private void LookAt(Acquire acquire)
    {
        if (!acquire.Call.IsCompleted)
        {
            if (acquire.Cancellation.IsCancellationRequested || process.IsClosed)
                throw new BrokenPromiseException($"every wait ends: {name} was cancelled or closed, and still waits");

            // A wait that ends during a call gets its result. The longest chain is an extension, a release and an attempt.
            // During an outage, a caller without a wait gets the result of the next ask.
            var grace = (3 * Scenario.OperationDeadline) + WaitTimes.AskEvery + Slack;
            if (acquire.Wait >= TimeSpan.Zero && RunningTime > acquire.RunningTime + acquire.Wait + grace)
                throw new BrokenPromiseException($"every wait ends: {name} still waits, long after its timeout");
            return;
        }

        _acquire = null;
        Lease = LeaseOf(acquire);
        if (Lease is null)
        {
            NextTurn();
            return;
        }

        run.Trace?.Invoke($"{name} has the lock as {process.ShortId(Lease.Hold.Id)}, with token {Lease.FencingToken}");
        run.Referee.OnGranted(this, acquire.TokenBefore);
        process.After(HoldingTime(), BeginRelease);
    }

    // Often near the longest hold, where renewals get shorter. A long TTL is there to show leftovers, and would only cost steps here.
    private TimeSpan HoldingTime()
    {
        if (Scenario.IsPatient)
            return Dice.UpTo(TimeSpan.FromSeconds(8));
        if (Scenario.IsCrowded && Dice.Chance(0.8))
            return Dice.UpTo(Scenario.Latency);
        var (ttl, maxHold) = (Scenario.Terms.Ttl, Scenario.Terms.MaxHold);
        var longest = ttl.TotalSeconds > 10 ? TimeSpan.FromSeconds(1) : 1.1 * (maxHold ?? (1.5 * ttl));
        return Dice.OneOf(TimeSpan.Zero, Dice.Scale(Moment, longest), longest - Dice.UpTo(longest / 2));
    }

    private RedisLease? LeaseOf(Acquire acquire)
    {
        try
        {
            if (acquire.Call.Result is RedisLease lease)
                return lease;
            run.Trace?.Invoke($"{name} gets a conflict");
            if (acquire.Wait < TimeSpan.Zero || run.Now - acquire.Began < acquire.Wait)
                throw new BrokenPromiseException($"a caller waits as long as it is willing to: {name} was refused before");
        }
        catch (OperationCanceledException) when (acquire.Cancellation.IsCancellationRequested)
        {
            run.Trace?.Invoke($"{name} is cancelled");
        }
        catch (LockUnavailableException) when (Scenario.HasFaults)
        {
            run.Trace?.Invoke($"{name} finds the lock unavailable");
        }

        return null;
    }

    private void BeginRelease()
    {
        var lease = Lease!;
        Lease = null;
        run.Trace?.Invoke($"{name} releases its {(lease.IsHeld ? "" : "lost ")}lease");
        if (!lease.IsHeld && !Scenario.HasFaults && lease.Hold.Loss != LossCause.MaxHold)
            throw new BrokenPromiseException($"without a fault, no lease is lost: {name} lost its lease, because {lease.Hold.Loss.Why}");
        run.Referee.MinHolds.OnReleasing(process, lease);
        _release = new Release(RunningTime, lease.ReleaseAsync().AsTask());

        // As with ReleaseInBackground, whose own bookkeeping needs the thread pool: the coordinator goes on before the answer.
        if (lease.Hold.HasEnded && Dice.Chance(0.25))
            lease.Hold.Owner.OnReleased(lease.Hold);
    }

    private void LookAt(Release release)
    {
        if (release.Call.IsCompleted)
        {
            _release = null;
            NextTurn();
        }
        else if (RunningTime > release.RunningTime + Scenario.OperationDeadline + Slack)
        {
            throw new BrokenPromiseException($"every wait ends: the release of {name} has no result");
        }
    }

    private sealed record Acquire(TimeSpan Wait, TimeSpan Began, TimeSpan RunningTime, long TokenBefore, ValueTask<ILockLease?> Call, CancellationToken Cancellation);

    private sealed record Release(TimeSpan RunningTime, Task<bool> Call);
}
