using RedisLocking.Core.Threads;

namespace RedisLocking.Contention;

/// <summary>
/// Contains the members that run the steps of the queue's coordinators. Only one thread runs steps at a time, so that entries join
/// the queue in Redis in order.
/// </summary>
internal sealed partial class PermitQueue : IThreadPoolWorkItem
{
    private const int NoThread = 0;

    private Queue<(PermitCoordinator Coordinator, Step Step)>? _steps;
    private int _runner = NoThread;

    /// <summary>
    /// The number of steps that the running thread still has to run: the steps that were queued when it started, plus the ones that
    /// it adds itself. Another thread runs the rest. Without this limit, other threads could keep it busy indefinitely, and it
    /// might be the thread that renews leases.
    /// </summary>
    private int _share;

    private bool HasSteps => _runner != NoThread || _steps is { Count: > 0 };

    public void RunSteps()
    {
        // A thread that has added a step can see that step without taking the gate.
        if (_steps is not { Count: > 0 })
            return;
        lock (stripe.Gate)
        {
            if (_runner != NoThread)
                return;
            _runner = Environment.CurrentManagedThreadId;
            _share = _steps.Count;
        }

        while (TryTakeStep(out var next))
            next.Coordinator.Run(next.Step);
    }

    void IThreadPoolWorkItem.Execute() => RunSteps();

    private bool TryTakeStep(out (PermitCoordinator Coordinator, Step Step) next)
    {
        next = default;
        lock (stripe.Gate)
        {
            if (_share-- > 0)
                return _steps!.TryDequeue(out next);
            _runner = NoThread;
            if (_steps!.Count == 0)
            {
                ForgetIfUnused_NeedsGate();
                return false;
            }
        }

        using (BlockedThread.StandInIf(HadBlockedCaller))
            BlockedThread.Enqueue(this);
        return false;
    }

    private void Add_NeedsGate(PermitCoordinator coordinator, Step step)
    {
        if (step is { What: Step.Kind.Nothing, Tokens: 0 })
            return;
        (_steps ??= []).Enqueue((coordinator, step));
        if (_runner == Environment.CurrentManagedThreadId)
            _share++;
    }
}
