namespace RedisLocking.Scripting;

/// <summary>
/// Represents the part of a batched script call that concerns one lock. An instance can be sent again, but only after it has completed.
/// <see cref="OnReply"/> and <see cref="OnFailure"/> can run on any thread, including the client's reader thread and a timer thread, so they must return
/// quickly and must not run user code.
/// </summary>
internal abstract class BatchedCall
{
    /// <summary>Gets or sets the deadline, which is assigned when the call is queued.</summary>
    internal TimeSpan Deadline { get; set; }

    /// <summary>Gets the keys of the lock.</summary>
    public abstract LockKeys Keys { get; }

    /// <summary>Gets the lease ID.</summary>
    public abstract string Id { get; }

    /// <summary>Gets the script argument for this lock, which is the lease ID with an optional suffix.</summary>
    public virtual string Argument => Id;

    /// <summary>
    /// Gets the arguments that apply to the whole batch, such as the TTL. Except for renewals, calls can share a batch only if these are equal.
    /// </summary>
    public virtual BatchedTerms Terms => default;

    /// <summary>
    /// Gets a value indicating whether the lock's value in Redis is probably just the lease ID. Scripts append a mark to the ID in some cases, for
    /// example when another process waits for the lock.
    /// </summary>
    public virtual bool IsProbablyUnmarked => false;

    /// <summary>Gets a value indicating whether a thread that is blocked in a synchronous call might be waiting for the result.</summary>
    public virtual bool MayHaveBlockedCaller => false;

    /// <summary>
    /// Determines whether the result is still needed. If not, a call that waits for Redis to recover fails without being sent. See also
    /// <see cref="BatchedScript.DiscardsUnneededCalls"/>.
    /// </summary>
    public virtual bool IsNeeded() => true;

    /// <summary>Called immediately before the call is sent. Any TTL that the call sets starts at <paramref name="now"/> or later.</summary>
    public virtual void OnSending(TimeSpan now)
    {
    }

    /// <summary>Replaces the lease ID with a new one before a quorum retries an acquire call.</summary>
    public virtual void ChangeId() => throw new InvalidOperationException("Only an acquire call can change its lease ID.");

    /// <summary>Called before <see cref="OnReply"/> if the store reserved fewer fencing tokens than <see cref="Terms"/> specifies.</summary>
    public virtual void OnFewerTokens(int tokenCount)
    {
    }

    /// <summary>Called with the script's reply for this lock.</summary>
    public abstract void OnReply(long reply);

    /// <summary>Called if the call timed out or failed.</summary>
    public abstract void OnFailure(StoreFailure failure);
}
