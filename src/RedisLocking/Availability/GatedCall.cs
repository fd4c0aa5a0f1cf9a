namespace RedisLocking.Availability;

/// <summary>Represents a call that <see cref="ServerAvailability"/> can hold back. One instance covers all attempts of the call.</summary>
/// <param name="deadline">The time at which the call fails.</param>
internal class GatedCall(TimeSpan deadline)
{
    /// <summary>The minimum time that an attempt needs. With less time left, it would probably time out, and it would be unknown whether it ran.</summary>
    public static readonly TimeSpan MinAttemptTime = TimeSpan.FromMilliseconds(5);

    /// <summary>Gets the time at which the call fails. It doesn't change while the call is in a backlog.</summary>
    public TimeSpan Deadline { get; protected set; } = deadline;

    public CallPriority Priority { get; init; } = CallPriority.Normal;

    /// <summary>
    /// Gets a function that returns false if the caller has left, in which case a waiting call is dropped. It's called under a lock, so it must return
    /// quickly and must not send a call.
    /// </summary>
    public Func<bool>? IsNeeded { get; init; }

    /// <summary>Gets or sets the server that receives the call. It's determined only during an outage.</summary>
    public ServerId? Server { get; set; }

    /// <summary>Gets or sets the number of attempts that found the server unavailable.</summary>
    public int FailureCount { get; set; }

    /// <summary>Gets or sets a value indicating whether the server has rejected an attempt (see <see cref="AvailabilityState.Rejecting"/>).</summary>
    public bool WasRejected { get; set; }

    /// <summary>Gets or sets the outage that admitted the current attempt as a probe or from its backlog, and that needs its result.</summary>
    public ServerOutage? AdmittedBy { get; set; }

    /// <summary>Gets or sets the cause of the outage if the call stopped waiting without being admitted, and otherwise null.</summary>
    public string? OutageReason { get; set; }

    /// <summary>Gets or sets the state of the server at the time when <see cref="OutageReason"/> was set.</summary>
    public AvailabilityState OutageState { get; set; }

    /// <summary>Gets or sets how the last wait in a backlog has affected the call.</summary>
    public BacklogEffect BacklogEffect { get; set; }
}
