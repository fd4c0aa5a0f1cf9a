using RedisLocking.Core.Threads;

namespace RedisLocking.Acquisition;

/// <summary>
/// Contains the members that run the steps of the queue's coordinators. Only one thread runs steps at a time, so that entries join
/// the queue in Redis in order.
/// </summary>
/// <remarks>
/// A <em>coordinator</em> makes the Redis calls for one entry in the Redis queue. A <em>step</em> describes I/O that was chosen under the in-process lock
/// (the <em>gate</em>), and that must run after the gate is released.
/// </remarks>
internal sealed partial class PermitQueue : IThreadPoolWorkItem
{
    private const int NoThread = 0;

    private Queue<(PermitCoordinator Coordinator, Step Step)>? _steps;
    private int _runningThreadId = NoThread;

    /// <summary>
    /// The number of steps that the running thread still has to run: the steps that were queued when it started, plus the ones that
    /// it adds itself. Another thread runs the rest. Without this limit, other threads could keep it busy indefinitely, and it
    /// might be the thread that renews leases.
    /// </summary>
    private int _remainingSteps;

    private bool HasSteps => _runningThreadId != NoThread || _steps is { Count: > 0 };

    /// <summary>Runs the collected steps, unless a thread is already running them. The gate must not be held.</summary>
    public void RunSteps()
    {
        // A thread that has added a step can see that step without taking the gate.
        if (_steps is not { Count: > 0 })
            return;
        lock (stripe.Gate)
        {
            if (_runningThreadId != NoThread)
                return;
            _runningThreadId = Environment.CurrentManagedThreadId;
            _remainingSteps = _steps.Count;
        }

        while (TryTakeStepOrYield(out var next))
            next.Coordinator.ExecuteCollected(next.Step);
    }

    void IThreadPoolWorkItem.Execute() => RunSteps();

    /// <summary>Takes the next step for the running thread. If that thread has run its share, schedules any other steps and returns false.</summary>
    private bool TryTakeStepOrYield(out (PermitCoordinator Coordinator, Step Step) next)
    {
        next = default;
        lock (stripe.Gate)
        {
            var hasRemainingSteps = _remainingSteps > 0;
            _remainingSteps--;
            if (hasRemainingSteps)
                return _steps!.TryDequeue(out next);
            _runningThreadId = NoThread;
            if (_steps!.Count == 0)
            {
                RemoveIfUnused_NeedsGate();
                return false;
            }
        }

        // Other threads have added steps. Schedule them so that they run even if a blocked caller is waiting and the thread pool is exhausted.
        using (BlockedThread.RedirectContinuationsIf(MayHaveBlockedCaller))
            BlockedThread.Enqueue(this);
        return false;
    }

    private void AddStep_NeedsGate(PermitCoordinator coordinator, Step step)
    {
        var hasNoWork = step is { Action: Step.StepAction.None, TokenCount: 0 };
        if (hasNoWork)
            return;

        _steps ??= [];
        _steps.Enqueue((coordinator, step));
        if (_runningThreadId == Environment.CurrentManagedThreadId)
            _remainingSteps++;
    }
}
