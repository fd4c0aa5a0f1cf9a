using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Optimistic.Sequences;

namespace RedisLocking.Optimistic.Transactions;

/// <summary>Reads the reply of <c>transact.lua</c>.</summary>
internal static class TransactionAnswer
{
    private const int Then = 1;
    private const int Stale = 2;
    private const int NoNumbers = 3;

    /// <param name="answer">The reply of the script.</param>
    /// <param name="request">The transaction that was sent.</param>
    /// <param name="keys">The application's keys, by their position.</param>
    /// <exception cref="VersionConflictException">An entry did not have the version that a put expected.</exception>
    /// <exception cref="SequenceExhaustedException">A sequence had too few numbers.</exception>
    public static TransactionReply Read(PartAnswer answer, TransactionRequest request, IReadOnlyList<StoreKey> keys)
    {
        var executed = answer.NextNumber();
        return executed switch
        {
            Stale => throw new VersionConflictException(ReadConflicts(answer, keys)),
            NoNumbers => throw ReadRefusal(answer, keys),
            _ => Read(answer, answer.LastNumber, request, executed),
        };
    }

    private static TransactionReply Read(PartAnswer answer, long revision, TransactionRequest request, long executed)
    {
        var succeeded = executed == Then;
        var operations = succeeded ? request.Then : request.Else;
        var replies = new OperationReply[operations.Count];
        for (var index = 0; index < replies.Length; index++)
            replies[index] = Read(answer, revision, operations[index]);
        return new TransactionReply(succeeded, revision, replies);
    }

    private static OperationReply Read(PartAnswer answer, long revision, Operation operation) => operation.Kind switch
    {
        OperationKind.Get => new OperationReply(Entry: answer.NextEntry(operation.Key)),
        OperationKind.Put =>
            new OperationReply(Entry: new StoredEntry(operation.Key, operation.Value, answer.NextNumber(), answer.NextNumber(), answer.NextNumber())),
        OperationKind.Delete => new OperationReply(DeletedVersion: answer.NextNumber()),
        OperationKind.GetGroup =>
            new OperationReply(GroupVersion: answer.NextNumber()) { ChangedMember = answer.NextText() is { Length: > 0 } member ? member : null },
        OperationKind.Next => new OperationReply { NextNumber = answer.NextNumber(), Range = SequenceCall.ReadRange(answer) },
        _ => new OperationReply(Transaction: Read(answer, revision, operation.Transaction!, answer.NextNumber())),
    };

    private static Exception ReadRefusal(PartAnswer answer, IReadOnlyList<StoreKey> keys)
    {
        var name = keys[(int)answer.NextNumber() - 1].Name;
        var isOtherRange = answer.NextNumber() == 1;
        var next = answer.NextNumber();
        var count = (int)answer.NextNumber();
        var range = SequenceCall.ReadRange(answer);
        return isOtherRange ? new SequenceRangeException(name, range) : SequenceSteps.TooFew(range, name, next, count);
    }

    private static VersionConflict[] ReadConflicts(PartAnswer answer, IReadOnlyList<StoreKey> keys)
    {
        var conflicts = new VersionConflict[answer.NextNumber()];
        for (var index = 0; index < conflicts.Length; index++)
        {
            var key = keys[(int)answer.NextNumber() - 1].Name;
            conflicts[index] = new VersionConflict(key, answer.NextNumber(), answer.NextEntry(key));
        }

        return conflicts;
    }
}
