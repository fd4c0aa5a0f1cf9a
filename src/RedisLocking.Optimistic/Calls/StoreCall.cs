using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Calls;

/// <summary>One call to the store: a part of a script call (see <c>Calls/parts.lua</c>).</summary>
internal abstract class StoreCall(CallKind kind, string name)
{
    // The caller continues on another thread. On the client's thread it would delay the answers of other calls.
    private readonly TaskCompletionSource<PartAnswer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public CallKind Kind => kind;

    /// <summary>The key that errors show.</summary>
    public string Name => name;

    /// <summary>The keys of the call.</summary>
    public abstract IReadOnlyList<StoreKey> Keys { get; }

    /// <summary>The arguments, written with <see cref="PartWriter"/>.</summary>
    public abstract byte[] Arguments { get; }

    /// <summary>What the call may add to the store.</summary>
    public virtual Growth Growth => default;

    /// <summary>Null unless the caller meters its calls.</summary>
    public MeteredCalls? Meter { get; } = MeteredCalls.Current;

    /// <summary>When the call is abandoned.</summary>
    public TimeSpan Deadline { get; set; }

    /// <summary>Cancels the call as long as it certainly has not been executed.</summary>
    public CancellationToken CancellationToken { get; set; }

    /// <summary>The answer of the script.</summary>
    public Task<PartAnswer> Answer => _answer.Task;

    public bool IsCompleted => _answer.Task.IsCompleted;

    public void OnAnswer(PartAnswer answer) => _answer.TrySetResult(answer);

    public void OnFailure(Exception failure) => _answer.TrySetException(failure);

    public void Cancel() => _answer.TrySetCanceled(CancellationToken);

    /// <summary>Converts an error of the script to an exception.</summary>
    public virtual Exception Explain(string error)
    {
        var failure = ServerErrors.OfLayout(error, kind.Script);
        return new StoreUnavailableException(Name, failure.Message, mayHaveHappened: false, failure);
    }
}
