namespace RedisLocking.Optimistic;

/// <summary>Represents a pending write that a transaction sends to the store when it commits.</summary>
/// <param name="Operation">The operation that makes the change.</param>
/// <param name="OnWritten">Called with the new entry after the commit.</param>
internal sealed record StmWrite(Operation Operation, Action<StoredEntry>? OnWritten = null)
{
    /// <summary>Returns the state that the written entry or sequence has after the commit.</summary>
    public StmState GetStateAfterCommit(StmKey key, OperationReply reply)
    {
        var state = key.GetState(reply);
        if (state.Range is not { } sequenceRange)
            return state;

        // The item is a sequence, whose state stores the next number in Version. The reply contains the first allocated number instead, so
        // advance past the allocated numbers.
        var nextNumber = SequenceSteps.Advance(sequenceRange, state.Version, Operation.Count)!.Value;
        return state with { Version = nextNumber };
    }
}
