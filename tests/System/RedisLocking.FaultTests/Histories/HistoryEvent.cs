namespace RedisLocking.FaultTests.Histories;

/// <summary>
/// Represents an event in a process. <c>At</c> comes from the monotonic clock that all processes on a machine share. An event for a lease identifies
/// its acquire attempt by an ID that is unique within the process.
/// </summary>
internal abstract record HistoryEvent(TimeSpan At, string Process)
{
    /// <summary>Gets the Redis time of the event, if it was queried. It's for display only, because server clocks differ.</summary>
    public DateTimeOffset? ServerTime { get; init; }

    /// <summary>Formats the event as one line of an excerpt.</summary>
    public sealed override string ToString()
    {
        var server = ServerTime is { } time ? FormattableString.Invariant($" (Redis {time:HH:mm:ss.ffffff})") : "";
        return FormattableString.Invariant($"{At.TotalMilliseconds,12:0.000} ms  {Process}: {Description}{server}");
    }

    protected abstract string Description { get; }
}

/// <summary>Represents an event of one acquire attempt or the resulting lease.</summary>
internal abstract record AttemptEvent(TimeSpan At, string Process, int AttemptId) : HistoryEvent(At, Process);

/// <summary>Records the start of an acquire attempt with a maximum wait time. The clock is read before the request is sent.</summary>
internal sealed record Requested(TimeSpan At, string Process, int AttemptId, string Lock, HeldAs As, TimeSpan Wait) : AttemptEvent(At, Process, AttemptId)
{
    /// <summary>Gets a value indicating whether this is a probe lock, which no other process requests.</summary>
    public bool IsProbe => Lock.StartsWith(CampaignRules.ProbePrefix, StringComparison.Ordinal);

    /// <summary>Gets how long the lock remains unavailable after it's acquired, even if it's released. The default is zero.</summary>
    public TimeSpan MinHold { get; init; }

    protected override string Description => $"started attempt {AttemptId} for {Lock} as {As}, timeout {Wait.TotalMilliseconds} ms{MinHoldText}";

    private string MinHoldText => MinHold > TimeSpan.Zero ? $", MinHold {MinHold.TotalMilliseconds} ms" : "";
}

/// <summary>Records that the process received a lease.</summary>
internal sealed record Granted(TimeSpan At, string Process, int AttemptId, string LeaseId, long Token) : AttemptEvent(At, Process, AttemptId)
{
    /// <summary>Gets the holder's deadline as known at that time. The default is <c>At</c>, which means that it's unknown.</summary>
    public TimeSpan Until { get; init; } = At;

    /// <summary>
    /// Gets the earliest time at which Redis can have granted the lease without it expiring before it arrived. By default, the request time applies.
    /// </summary>
    public TimeSpan NotBefore { get; init; } = TimeSpan.MinValue;

    protected override string Description => $"granted {AttemptId}, token {Token}, lease {LeaseId}";
}

/// <summary>Records that the lock wasn't acquired within the wait time.</summary>
internal sealed record Rejected(TimeSpan At, string Process, int AttemptId) : AttemptEvent(At, Process, AttemptId)
{
    protected override string Description => $"rejected {AttemptId}";
}

/// <summary>Records a timeout, an error, or a cancellation. It's unknown whether Redis granted the lock.</summary>
internal sealed record Unavailable(TimeSpan At, string Process, int AttemptId) : AttemptEvent(At, Process, AttemptId)
{
    protected override string Description => $"unavailable {AttemptId}";
}

/// <summary>Records that the lease was checked after the clock was read, and remains held at least until <c>Until</c>.</summary>
internal sealed record StillHeld(TimeSpan At, string Process, int AttemptId) : AttemptEvent(At, Process, AttemptId)
{
    /// <summary>Gets the holder's deadline, if it's known. The default is <c>At</c>.</summary>
    public TimeSpan Until { get; init; } = At;

    protected override string Description => $"still holds {AttemptId}";
}

/// <summary>Records that the holder was notified that the lease is lost.</summary>
internal sealed record Lost(TimeSpan At, string Process, int AttemptId) : AttemptEvent(At, Process, AttemptId)
{
    protected override string Description => $"lost {AttemptId}";
}

/// <summary>Records that the lease was still held when the clock was read, and that its release was then started.</summary>
internal sealed record Releasing(TimeSpan At, string Process, int AttemptId) : AttemptEvent(At, Process, AttemptId)
{
    protected override string Description => $"releases {AttemptId}";
}

/// <summary>Records the result of a release.</summary>
internal sealed record Released(TimeSpan At, string Process, int AttemptId, ReleaseOutcome Outcome) : AttemptEvent(At, Process, AttemptId)
{
    protected override string Description => $"released {AttemptId}: {Outcome}";
}

/// <summary>Specifies whether the lease was still held when it was released.</summary>
internal enum ReleaseOutcome
{
    Ours,
    NotOurs,
    Unknown,
}

/// <summary>Records a fenced write to the lock's register that was sent at <c>Sent</c> and completed at <c>At</c>.</summary>
internal sealed record Wrote(TimeSpan At, string Process, string Lock, long Token, WriteOutcome Outcome, TimeSpan Sent) : HistoryEvent(At, Process)
{
    protected override string Description => $"wrote {Lock} with token {Token}: {Outcome}";
}

/// <summary>Specifies how the register handled a write.</summary>
internal enum WriteOutcome
{
    Accepted,
    Rejected,
    Unknown,
}

/// <summary>Records that the process exited or was killed. It no longer holds any locks, and its pending attempts don't need to complete.</summary>
internal sealed record Exited(TimeSpan At, string Process) : HistoryEvent(At, Process)
{
    protected override string Description => "ended";
}

/// <summary>Records that the process crashed, hung, or received an exception that the library must not throw.</summary>
internal sealed record Failed(TimeSpan At, string Process, string Reason) : HistoryEvent(At, Process)
{
    protected override string Description => $"failed: {Reason}";
}

/// <summary>Records that a lock remains in Redis long after the process released it or failed to acquire it.</summary>
internal sealed record Stuck(TimeSpan At, string Process, string Lock) : HistoryEvent(At, Process)
{
    protected override string Description => $"has left {Lock} in Redis";
}

/// <summary>Records that the process closed a provider with <c>DisposeAsync</c>, from <c>StartedAt</c> until <c>At</c>.</summary>
internal sealed record Closed(TimeSpan At, string Process, TimeSpan StartedAt) : HistoryEvent(At, Process)
{
    protected override string Description => FormattableString.Invariant($"has closed a provider in {(At - StartedAt).TotalMilliseconds:0} ms");
}

/// <summary>Records a read of a fencing token counter, followed by a read of the server's clock. The counter was at least <c>Lead</c> ahead.</summary>
internal sealed record CounterRead(TimeSpan At, string Process, string Key, TimeSpan Lead) : HistoryEvent(At, Process)
{
    protected override string Description => FormattableString.Invariant($"{Key} is {Lead.TotalMilliseconds:0.0} ms ahead of the clock");
}

/// <summary>Records a fault in a process, a server, or the network, from <c>At</c> until <c>Until</c>.</summary>
internal sealed record Fault(TimeSpan At, string Process, string Name, TimeSpan Until) : HistoryEvent(At, Process)
{
    /// <summary>Gets a value indicating whether <c>Process</c> is stalled for the duration of the fault, for example by SIGSTOP.</summary>
    public bool StallsProcess { get; init; }

    /// <summary>Gets a value indicating whether the fault replaces a primary, which has no replica until the previous primary has rejoined.</summary>
    public bool IsFailover { get; init; }

    protected override string Description => FormattableString.Invariant($"fault {Name}, until {Until.TotalMilliseconds:0.000} ms");
}
