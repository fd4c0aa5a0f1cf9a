using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Optimistic.Sequences;

namespace RedisLocking.Optimistic.Transactions;

/// <summary>Reads the reply of <c>transact.lua</c>.</summary>
internal static class TransactionReplyReader
{
    private const int ThenExecuted = 1;
    private const int VersionMismatch = 2;
    private const int SequenceError = 3;

    /// <param name="reply">The reply of the script.</param>
    /// <param name="request">The transaction that was sent.</param>
    /// <param name="keys">The application's keys, by their position.</param>
    /// <exception cref="VersionConflictException">An entry did not have the version that a put expected.</exception>
    /// <exception cref="SequenceExhaustedException">A sequence had too few numbers.</exception>
    public static TransactionReply Read(PartReply reply, TransactionRequest request, IReadOnlyList<StoreKey> keys)
    {
        var executed = reply.ReadNumber();
        return executed switch
        {
            VersionMismatch => throw new VersionConflictException(ReadConflicts(reply, keys)),
            SequenceError => throw ReadSequenceError(reply, keys),
            _ => Read(reply, reply.LastNumber, request, executed),
        };
    }

    private static TransactionReply Read(PartReply reply, long revision, TransactionRequest request, long executed)
    {
        var succeeded = executed == ThenExecuted;
        var operations = succeeded ? request.Then : request.Else;
        var replies = new OperationReply[operations.Count];
        for (var index = 0; index < replies.Length; index++)
            replies[index] = Read(reply, revision, operations[index]);
        return new TransactionReply(succeeded, revision, replies);
    }

    private static OperationReply Read(PartReply reply, long revision, Operation operation) => operation.Kind switch
    {
        OperationKind.Get => new OperationReply(Entry: reply.ReadEntry(operation.Key)),
        OperationKind.Put => ReadPut(reply, operation),
        OperationKind.Delete => new OperationReply(DeletedVersion: reply.ReadNumber()),
        OperationKind.GetGroup => ReadGroup(reply),
        OperationKind.Next => ReadAllocation(reply),
        _ => ReadNested(reply, revision, operation.Transaction!),
    };

    private static OperationReply ReadPut(PartReply reply, Operation put)
    {
        var version = reply.ReadNumber();
        var createRevision = reply.ReadNumber();
        var modifyRevision = reply.ReadNumber();
        return new OperationReply(Entry: new StoredEntry(put.Key, put.Value, version, createRevision, modifyRevision));
    }

    private static OperationReply ReadGroup(PartReply reply)
    {
        var version = reply.ReadNumber();
        var changedMember = reply.ReadString();
        return new OperationReply(GroupVersion: version) { ChangedMember = string.IsNullOrEmpty(changedMember) ? null : changedMember };
    }

    private static OperationReply ReadAllocation(PartReply reply)
    {
        var nextNumber = reply.ReadNumber();
        var range = SequenceCall.ReadRange(reply);
        return new OperationReply { NextNumber = nextNumber, Range = range };
    }

    private static OperationReply ReadNested(PartReply reply, long revision, TransactionRequest nested)
    {
        var executed = reply.ReadNumber();
        return new OperationReply(Transaction: Read(reply, revision, nested, executed));
    }

    private static Exception ReadSequenceError(PartReply reply, IReadOnlyList<StoreKey> keys)
    {
        var name = keys[(int)reply.ReadNumber() - 1].Name;
        var isOtherRange = reply.ReadNumber() == 1;
        var next = reply.ReadNumber();
        var count = (int)reply.ReadNumber();
        var range = SequenceCall.ReadRange(reply);
        return isOtherRange ? new SequenceRangeException(name, range) : SequenceSteps.CreateExhaustedException(range, name, next, count);
    }

    private static VersionConflict[] ReadConflicts(PartReply reply, IReadOnlyList<StoreKey> keys)
    {
        var conflicts = new VersionConflict[reply.ReadNumber()];
        for (var index = 0; index < conflicts.Length; index++)
        {
            var key = keys[(int)reply.ReadNumber() - 1].Name;
            var expectedVersion = reply.ReadNumber();
            var current = reply.ReadEntry(key);
            conflicts[index] = new VersionConflict(key, expectedVersion, current);
        }

        return conflicts;
    }
}
