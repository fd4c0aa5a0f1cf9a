using RedisLocking.Availability;
using RedisLocking.Scripting;

namespace RedisLocking.Acquisition;

/// <summary>Describes a call that joins the queue of a lock, or polls the state of a lease ID that has already joined.</summary>
/// <param name="Keys">The keys of the lock.</param>
/// <param name="LeaseId">The lease ID that waits.</param>
/// <param name="Ttl">The TTL of the lease, if the call acquires the lock.</param>
/// <param name="TokenCount">The number of fencing tokens to reserve, if the call acquires the lock.</param>
/// <param name="JoinsQueue">Whether to add the ID to the queue.</param>
/// <param name="Deadline">The time at which the call times out.</param>
internal readonly record struct PollRequest(LockKeys Keys, string LeaseId, TimeSpan Ttl, int TokenCount, bool JoinsQueue, TimeSpan Deadline)
{
    /// <summary>Gets a value indicating whether the ID joins at the front of the queue.</summary>
    public bool IsInFront { get; init; }

    public CallPriority Priority { get; init; } = CallPriority.Normal;

    /// <inheritdoc cref="GatedCall.IsNeeded"/>
    public Func<bool>? IsNeeded { get; init; }

    /// <inheritdoc cref="RedisCall.Extender"/>
    public IDeadlineExtender? Extender { get; init; }
}
