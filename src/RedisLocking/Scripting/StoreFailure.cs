namespace RedisLocking.Scripting;

/// <summary>The store has not carried out a call, or may not have. Callers get a <see cref="LockUnavailableException"/> instead.</summary>
internal sealed class StoreFailure : Exception
{
    public StoreFailure(string message, bool mayHaveRun, Exception? innerException)
        : base(message, innerException) => MayHaveRun = mayHaveRun;

    /// <summary>The problem of the lock, to follow its name in a sentence. Null if the problem is the store's.</summary>
    public string? OfLock { get; init; }

    /// <summary>Whether the lock is held as another kind than the requested one (<c>other_kind</c> in Scripting/layout.lua).</summary>
    public bool IsOtherKind { get; init; }

    /// <summary>Whether the session of the call has ended, according to Redis.</summary>
    public bool IsSessionOver { get; init; }

    /// <summary>Whether another attempt would fail in the same way, because Redis refuses the call, or a key has an unexpected value.</summary>
    public bool IsLasting { get; init; }

    /// <summary>Whether the script may have run, or may still run if a packet arrives late.</summary>
    public bool MayHaveRun { get; }

    /// <summary>For a call with the keys of several locks. It cannot be filled again, because a Cluster needs a call for each lock.</summary>
    public static StoreFailure OfChangedSlots() => new("the server has just gained or lost its hash slots", mayHaveRun: false, innerException: null);
}
