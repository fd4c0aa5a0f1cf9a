using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>
/// The exception that is thrown when the store doesn't respond or returns an error. It's never thrown for a conflict, and an unavailable
/// store is never reported as a conflict.
/// </summary>
public sealed class StoreUnavailableException : Exception
{
    /// <summary>Initializes a new instance of the <see cref="StoreUnavailableException"/> class.</summary>
    /// <param name="key">See <see cref="Key"/>.</param>
    /// <param name="why">A description of the failure, without a trailing period.</param>
    /// <param name="mayHaveHappened">See <see cref="MayHaveHappened"/>.</param>
    /// <param name="innerException">The client's exception, or null if there is none.</param>
    public StoreUnavailableException(string key, string why, bool mayHaveHappened, Exception? innerException = null)
        : base(
            $"The store request for '{Printable.Escape(key)}' failed: {why}. "
            + $"{(mayHaveHappened ? "It is unknown whether the request was executed." : "Nothing was changed.")}",
            innerException)
    {
        Key = key;
        MayHaveHappened = mayHaveHappened;
    }

    /// <summary>Gets the requested key, or the first key if the request has more than one. For a sequence, this is its name.</summary>
    public string Key { get; }

    /// <summary>
    /// Gets a value indicating whether the request might have been executed or might still be executed, atomically and at most once. If
    /// false, nothing was changed. A request whose reply is lost is resent, so the value is true only if the store then didn't respond within
    /// the timeout or rejected the resent request.
    /// </summary>
    public bool MayHaveHappened { get; }
}
