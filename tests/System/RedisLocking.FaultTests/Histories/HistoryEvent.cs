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
        return FormattableString.Invariant($"{At.TotalMilliseconds,12:0.000} ms  {Process}: {Says}{server}");
    }

    protected abstract string Says { get; }
}

/// <summary>Represents an event of one acquire attempt or the resulting lease.</summary>
internal abstract record AskEvent(TimeSpan At, string Process, int Ask) : HistoryEvent(At, Process);

/// <summary>Records the start of an acquire attempt with a maximum wait time. The clock is read before the request is sent.</summary>
internal sealed record Asked(TimeSpan At, string Process, int Ask, string Lock, HeldAs As, TimeSpan Wait) : AskEvent(At, Process, Ask)
{
    /// <summary>Gets a value indicating whether this is a probe lock, which no other process requests.</summary>
    public bool IsProbe => Lock.StartsWith(CampaignRules.ProbePrefix, StringComparison.Ordinal);

    /// <summary>Gets how long the lock remains unavailable after it's acquired, even if it's released. The default is zero.</summary>
    public TimeSpan MinHold { get; init; }

    protected override string Says => $"asked {Ask} for {Lock} as {As}, ready to wait {Wait.TotalMilliseconds} ms{MinHoldText}";

    private string MinHoldText => MinHold > TimeSpan.Zero ? $", MinHold {MinHold.TotalMilliseconds} ms" : "";
}

/// <summary>Records that the process received a lease.</summary>
internal sealed record Granted(TimeSpan At, string Process, int Ask, string LeaseId, long Token) : AskEvent(At, Process, Ask)
{
    /// <summary>Gets the holder's deadline as known at that time. The default is <c>At</c>, which means that it's unknown.</summary>
    public TimeSpan Until { get; init; } = At;

    /// <summary>
    /// Gets the earliest time at which Redis can have granted the lease without it expiring before it arrived. By default, the request time applies.
    /// </summary>
    public TimeSpan NotBefore { get; init; } = TimeSpan.MinValue;

    protected override string Says => $"granted {Ask}, token {Token}, lease {LeaseId}";
}

/// <summary>Records that the lock wasn't acquired within the wait time.</summary>
internal sealed record Refused(TimeSpan At, string Process, int Ask) : AskEvent(At, Process, Ask)
{
    protected override string Says => $"refused {Ask}";
}

/// <summary>Records a timeout, an error, or a cancellation. It's unknown whether Redis granted the lock.</summary>
internal sealed record Unavailable(TimeSpan At, string Process, int Ask) : AskEvent(At, Process, Ask)
{
    protected override string Says => $"unavailable {Ask}";
}

/// <summary>Records that the lease was checked after the clock was read, and remains held at least until <c>Until</c>.</summary>
internal sealed record Kept(TimeSpan At, string Process, int Ask) : AskEvent(At, Process, Ask)
{
    /// <summary>Gets the holder's deadline, if it's known. The default is <c>At</c>.</summary>
    public TimeSpan Until { get; init; } = At;

    protected override string Says => $"still holds {Ask}";
}

/// <summary>Records that the holder was notified that the lease is lost.</summary>
internal sealed record Lost(TimeSpan At, string Process, int Ask) : AskEvent(At, Process, Ask)
{
    protected override string Says => $"lost {Ask}";
}

/// <summary>Records that the lease was still held when the clock was read, and that its release was then started.</summary>
internal sealed record Releasing(TimeSpan At, string Process, int Ask) : AskEvent(At, Process, Ask)
{
    protected override string Says => $"releases {Ask}";
}

/// <summary>Records the result of a release.</summary>
internal sealed record Released(TimeSpan At, string Process, int Ask, ReleaseOutcome Outcome) : AskEvent(At, Process, Ask)
{
    protected override string Says => $"released {Ask}: {Outcome}";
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
    protected override string Says => $"wrote {Lock} with token {Token}: {Outcome}";
}

/// <summary>Specifies how the register handled a write.</summary>
internal enum WriteOutcome
{
    Accepted,
    Refused,
    Unknown,
}

/// <summary>Records that the process exited or was killed. It no longer holds any locks, and its pending attempts don't need to complete.</summary>
internal sealed record Ended(TimeSpan At, string Process) : HistoryEvent(At, Process)
{
    protected override string Says => "ended";
}

/// <summary>Records that the process crashed, hung, or received an exception that the library must not throw.</summary>
internal sealed record Failed(TimeSpan At, string Process, string Why) : HistoryEvent(At, Process)
{
    protected override string Says => $"failed: {Why}";
}

/// <summary>Records that a lock remains in Redis long after the process released it or failed to acquire it.</summary>
internal sealed record Stuck(TimeSpan At, string Process, string Lock) : HistoryEvent(At, Process)
{
    protected override string Says => $"has left {Lock} in Redis";
}

/// <summary>Records that the process closed a provider with <c>DisposeAsync</c>, from <c>Began</c> until <c>At</c>.</summary>
internal sealed record Closed(TimeSpan At, string Process, TimeSpan Began) : HistoryEvent(At, Process)
{
    protected override string Says => FormattableString.Invariant($"has closed a provider in {(At - Began).TotalMilliseconds:0} ms");
}

/// <summary>Records a read of a fencing token counter, followed by a read of the server's clock. The counter was at least <c>Lead</c> ahead.</summary>
internal sealed record CounterRead(TimeSpan At, string Process, string Key, TimeSpan Lead) : HistoryEvent(At, Process)
{
    protected override string Says => FormattableString.Invariant($"{Key} is {Lead.TotalMilliseconds:0.0} ms ahead of the clock");
}

/// <summary>Records a fault in a process, a server, or the network, from <c>At</c> until <c>Until</c>.</summary>
internal sealed record Fault(TimeSpan At, string Process, string What, TimeSpan Until) : HistoryEvent(At, Process)
{
    /// <summary>Gets a value indicating whether <c>Process</c> is stalled for the duration of the fault, for example by SIGSTOP.</summary>
    public bool Stops { get; init; }

    protected override string Says => FormattableString.Invariant($"fault {What}, until {Until.TotalMilliseconds:0.000} ms");
}
