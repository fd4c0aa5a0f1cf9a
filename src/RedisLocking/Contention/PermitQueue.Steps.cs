using RedisLocking.Core.Threads;

namespace RedisLocking.Contention;

/// <summary>
/// The part of the queue that runs the steps of its coordinators. Only one thread does so at a time, so that places join the queue in
/// Redis in their order.
/// </summary>
internal sealed partial class PermitQueue : IThreadPoolWorkItem
{
    private const int NoThread = 0;

    private Queue<(PermitCoordinator Coordinator, Step Step)>? _steps;
    private int _runner = NoThread;

    /// <summary>
    /// How many more steps the running thread takes: those that it found, and those that it adds itself. Another thread takes the
    /// rest. Otherwise other threads could keep this one busy for ever, and it may be the thread that renews leases.
    /// </summary>
    private int _share;

    private bool HasSteps => _runner != NoThread || _steps is { Count: > 0 };

    public void RunSteps()
    {
        // A thread that has added a step sees it without the gate.
        if (_steps is not { Count: > 0 })
            return;
        lock (stripe.Gate)
        {
            if (_runner != NoThread)
                return;
            (_runner, _share) = (Environment.CurrentManagedThreadId, _steps.Count);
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
