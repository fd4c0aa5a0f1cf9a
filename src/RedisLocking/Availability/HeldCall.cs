namespace RedisLocking.Availability;

/// <summary>Represents a call that waits in the <see cref="Backlog"/> of an outage. Its task returns whether the call can be sent.</summary>
internal sealed class HeldCall : TaskCompletionSource<bool>, IThreadPoolWorkItem
{
    private readonly TimeSpan _heldAt;
    private bool _isAdmitted;

    public HeldCall(GatedCall call, ServerOutage outage, TimeSpan now)
    {
        _heldAt = now;
        Call = call;
        Outage = outage;
        Node = new LinkedListNode<HeldCall>(this);
    }

    public GatedCall Call { get; }

    public ServerOutage Outage { get; }

    public LinkedListNode<HeldCall> Node { get; }

    public bool IsWaiting => Node.List is not null;

    public bool IsNeeded => Call.IsNeeded?.Invoke() ?? true;

    public ITimer? DeadlineTimer { get; set; }

    public bool IsSendable(TimeSpan now) => Call.Deadline - now > GatedCall.MinAttemptTime;

    public bool HasUsedHalfOfItsTime(TimeSpan now) => now - _heldAt > Call.Deadline - now;

    /// <summary>Removes the call from the backlog, and resumes it on the thread pool.</summary>
    public void Resume(bool isAdmitted)
    {
        Node.List!.Remove(Node);
        DeadlineTimer?.Dispose();
        _isAdmitted = isAdmitted;

        // Unlike the local queue of a thread, the global queue preserves the order of the calls, and runs the application's earlier work first.
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    void IThreadPoolWorkItem.Execute() => SetResult(_isAdmitted);
}
