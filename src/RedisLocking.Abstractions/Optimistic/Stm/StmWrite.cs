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
        if (state.Range is not { } sequenceRange)
            return state;

        // For a sequence, the reply contains the first allocated number, but the state must contain the next one.
        var nextNumber = SequenceSteps.Advance(sequenceRange, state.Version, Operation.Count)!.Value;
        return state with { Version = nextNumber };
    }
}
