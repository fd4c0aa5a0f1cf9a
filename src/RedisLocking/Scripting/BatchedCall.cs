namespace RedisLocking.Scripting;

/// <summary>
/// The part of a script call that is for one lock. It can be sent again, but only after its answer. Both callbacks run on
/// the client's reader thread or on a timer. They must be short and must not run user code.
/// </summary>
internal abstract class BatchedCall
{
    /// <summary>The deadline. <see cref="BatchScheduler"/> sets it.</summary>
    internal TimeSpan Deadline { get; set; }

    /// <summary>The lock.</summary>
    public abstract LockKeys Keys { get; }

    /// <summary>The lease id.</summary>
    public abstract string Id { get; }

    /// <summary>The argument of the script for this lock: the lease id, possibly with a mark.</summary>
    public virtual string Argument => Id;

    /// <summary>The common arguments, such as the TTL. Only calls with the same terms can share a batch.</summary>
    public virtual BatchedTerms Terms => default;

    /// <summary>Whether the call must still be sent. Otherwise it is dropped without a callback.</summary>
    public virtual bool IsWanted => true;

    /// <summary>Whether the lock's value is probably the bare id, without the mark of a waiter or a pin.</summary>
    public virtual bool IsProbablyUnmarked => false;

    /// <summary>Called directly before the call is sent. A TTL that it sets begins at <paramref name="now"/> or later.</summary>
    public virtual void OnSending(TimeSpan now)
    {
    }

    /// <summary>Gives up the id and takes a new one, before a quorum tries an acquire again.</summary>
    public virtual void ChangeId() => throw new InvalidOperationException("Only an acquire can change its id.");

    /// <summary>Called before <see cref="OnReply"/> if the store has reserved fewer tokens than <see cref="Terms"/> asks for.</summary>
    public virtual void OnFewerTokens(int tokens)
    {
    }

    /// <summary>Called with the answer of the script for this lock.</summary>
    public abstract void OnReply(long reply);

    /// <summary>Called if there was no answer, or an error.</summary>
    public abstract void OnFailure(StoreFailure failure);
}
