using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Optimistic.Sequences;

namespace RedisLocking.Optimistic.Transactions;

/// <summary>Reads the reply of <c>transact.lua</c>.</summary>
internal static class TransactionReplyReader
{
    private const int Then = 1;
    private const int Stale = 2;
    private const int SequenceError = 3;

    /// <param name="reply">The reply of the script.</param>
    /// <param name="request">The transaction that was sent.</param>
    /// <param name="keys">The application's keys, by their position.</param>
    /// <exception cref="VersionConflictException">An entry did not have the version that a put expected.</exception>
    /// <exception cref="SequenceExhaustedException">A sequence had too few numbers.</exception>
    public static TransactionReply Read(PartReply reply, TransactionRequest request, IReadOnlyList<StoreKey> keys)
    {
        var executed = reply.NextNumber();
        return executed switch
        {
            Stale => throw new VersionConflictException(ReadConflicts(reply, keys)),
            SequenceError => throw ReadSequenceError(reply, keys),
            _ => Read(reply, reply.LastNumber, request, executed),
        };
    }

    private static TransactionReply Read(PartReply reply, long revision, TransactionRequest request, long executed)
    {
        var succeeded = executed == Then;
        var operations = succeeded ? request.Then : request.Else;
        var replies = new OperationReply[operations.Count];
        for (var index = 0; index < replies.Length; index++)
            replies[index] = Read(reply, revision, operations[index]);
        return new TransactionReply(succeeded, revision, replies);
    }

    private static OperationReply Read(PartReply reply, long revision, Operation operation) => operation.Kind switch
    {
        OperationKind.Get => new OperationReply(Entry: reply.NextEntry(operation.Key)),
        OperationKind.Put =>
            new OperationReply(Entry: new StoredEntry(operation.Key, operation.Value, reply.NextNumber(), reply.NextNumber(), reply.NextNumber())),
        OperationKind.Delete => new OperationReply(DeletedVersion: reply.NextNumber()),
        OperationKind.GetGroup =>
            new OperationReply(GroupVersion: reply.NextNumber()) { ChangedMember = reply.NextText() is { Length: > 0 } member ? member : null },
        OperationKind.Next => new OperationReply { NextNumber = reply.NextNumber(), Range = SequenceCall.ReadRange(reply) },
        _ => new OperationReply(Transaction: Read(reply, revision, operation.Transaction!, reply.NextNumber())),
    };

    private static Exception ReadSequenceError(PartReply reply, IReadOnlyList<StoreKey> keys)
    {
        var name = keys[(int)reply.NextNumber() - 1].Name;
        var isOtherRange = reply.NextNumber() == 1;
        var next = reply.NextNumber();
        var count = (int)reply.NextNumber();
        var range = SequenceCall.ReadRange(reply);
        return isOtherRange ? new SequenceRangeException(name, range) : SequenceSteps.CreateExhaustedException(range, name, next, count);
    }

    private static VersionConflict[] ReadConflicts(PartReply reply, IReadOnlyList<StoreKey> keys)
    {
        var conflicts = new VersionConflict[reply.NextNumber()];
        for (var index = 0; index < conflicts.Length; index++)
        {
            var key = keys[(int)reply.NextNumber() - 1].Name;
            conflicts[index] = new VersionConflict(key, reply.NextNumber(), reply.NextEntry(key));
        }

        return conflicts;
    }
}
