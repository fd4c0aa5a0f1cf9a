using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>Represents a write of a transaction.</summary>
/// <param name="Operation">The change.</param>
/// <param name="OnWritten">Called with the new entry after the commit.</param>
internal sealed record StmWrite(Operation Operation, Action<StoredEntry>? OnWritten = null)
{
    /// <summary>Returns the state after the commit.</summary>
    public StmState GetStateAfterCommit(StmKey key, OperationReply reply)
    {
        var state = key.GetState(reply);
        return state.Range is { } range ? state with { Version = SequenceSteps.Advance(range, state.Version, Operation.Count)!.Value } : state;
    }
}
