using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Calls;

/// <summary>Represents one call to the store, which is sent as one part of a script call (see <c>Calls/parts.lua</c>).</summary>
internal abstract class StoreCall(CallKind kind, string name)
{
    // Resume the caller on another thread. On the client's thread, it would delay the replies to other calls.
    private readonly TaskCompletionSource<PartReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public CallKind Kind => kind;

    /// <summary>Gets the key that identifies the call in error messages.</summary>
    public string Name => name;

    /// <summary>Gets the keys of the call.</summary>
    public abstract IReadOnlyList<StoreKey> Keys { get; }

    /// <summary>Gets the arguments, written with <see cref="PartWriter"/>.</summary>
    public abstract byte[] Arguments { get; }

    /// <summary>Gets the estimated memory that the call can add to the store.</summary>
    public virtual MemoryGrowth Growth => default;

    /// <summary>Gets the caller's meter, or null if the caller doesn't meter its calls.</summary>
    public CallMeter? Meter { get; } = CallMeter.Current;

    /// <summary>Gets or sets the time, on the script runner's monotonic clock, at which the call is abandoned.</summary>
    public TimeSpan Deadline { get; set; }

    /// <summary>Gets or sets a cancellation token that cancels the call only while it's certain that the call hasn't changed anything.</summary>
    public CancellationToken CancellationToken { get; set; }

    /// <summary>Gets the reply of the script.</summary>
    public Task<PartReply> Reply => _reply.Task;

    public bool IsCompleted => _reply.Task.IsCompleted;

    public void OnReply(PartReply reply) => _reply.TrySetResult(reply);

    public void OnFailure(Exception failure) => _reply.TrySetException(failure);

    public void Cancel() => _reply.TrySetCanceled(CancellationToken);

    /// <summary>Converts an error of the script to an exception.</summary>
    public virtual Exception ToException(string error)
    {
        var failure = ServerErrors.FromScriptError(error, kind.Script);
        return new StoreUnavailableException(Name, failure.Message, mayHaveHappened: false, failure);
    }
}
