namespace RedisLocking.Availability;

/// <summary>Specifies what is known about a server, which determines the calls that are sent to it.</summary>
/// <remarks>
/// <code>
///             a call fails    Unreachable    a probe gets a reply               the backlog is empty
///   Available ────────────►   Unresponsive   ───────────────────►  Recovering ─────────────────────► Available
///                             Rejecting      ◄───────────────────
///                                                a call fails
/// </code>
/// </remarks>
internal enum AvailabilityState
{
    /// <summary>Every call is sent immediately.</summary>
    Available,

    /// <summary>There's no connection to a primary, or the server runs no commands, for example while it loads its data. All calls wait.</summary>
    Unreachable,

    /// <summary>
    /// A call has reached its deadline without a reply. The calls of started work are still sent, so that a paused server runs them first when it
    /// resumes, even if their callers have stopped waiting. All other calls wait.
    /// </summary>
    Unresponsive,

    /// <summary>
    /// The server temporarily rejects some calls, such as writes. Only the server knows whether a script writes, so each call is sent once, and waits
    /// if it's rejected.
    /// </summary>
    Rejecting,

    /// <summary>The server is available again, and the calls that have waited are being sent in the order of their <see cref="CallPriority"/>.</summary>
    Recovering,
}
