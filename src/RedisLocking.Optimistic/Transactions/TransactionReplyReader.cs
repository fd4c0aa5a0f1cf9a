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

    /// <summary>Converts the reply to a result, or throws if the script rejected the transaction.</summary>
    /// <param name="reply">The reply of the script.</param>
    /// <param name="request">The transaction that was sent.</param>
    /// <param name="keys">The application's keys, by their position.</param>
    /// <exception cref="VersionConflictException">An entry did not have the version that a put expected.</exception>
    /// <exception cref="SequenceExhaustedException">A sequence had too few numbers.</exception>
    /// <exception cref="SequenceRangeException">A specified range differed from the stored range of the sequence.</exception>
    public static TransactionReply Read(PartReply reply, TransactionRequest request, IReadOnlyList<StoreKey> keys)
    {
        var outcome = reply.ReadNumber();
        return outcome switch
        {
            VersionMismatch => throw new VersionConflictException(ReadConflicts(reply, keys)),
            SequenceError => throw ReadSequenceError(reply, keys),
            _ => ReadBranch(reply, reply.LastNumber, request, outcome),
        };
    }

    private static TransactionReply ReadBranch(PartReply reply, long revision, TransactionRequest request, long outcome)
    {
        var succeeded = outcome == ThenExecuted;
        var operations = succeeded ? request.Then : request.Else;
        var replies = new OperationReply[operations.Count];
        for (var index = 0; index < replies.Length; index++)
            replies[index] = ReadOperation(reply, revision, operations[index]);
        return new TransactionReply(succeeded, revision, replies);
    }

    private static OperationReply ReadOperation(PartReply reply, long revision, Operation operation) => operation.Kind switch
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
        var outcome = reply.ReadNumber();
        return new OperationReply(Transaction: ReadBranch(reply, revision, nested, outcome));
    }

    // The script refers to a key by its one-based position.
    private static string ReadKeyName(PartReply reply, IReadOnlyList<StoreKey> keys)
    {
        var position = (int)reply.ReadNumber();
        return keys[position - 1].Name;
    }

    private static Exception ReadSequenceError(PartReply reply, IReadOnlyList<StoreKey> keys)
    {
        var name = ReadKeyName(reply, keys);
        var isRangeMismatch = reply.ReadNumber() == 1;
        var next = reply.ReadNumber();
        var count = (int)reply.ReadNumber();
        var range = SequenceCall.ReadRange(reply);
        return isRangeMismatch ? new SequenceRangeException(name, range) : SequenceSteps.CreateExhaustedException(range, name, next, count);
    }

    private static VersionConflict[] ReadConflicts(PartReply reply, IReadOnlyList<StoreKey> keys)
    {
        var conflicts = new VersionConflict[reply.ReadNumber()];
        for (var index = 0; index < conflicts.Length; index++)
        {
            var key = ReadKeyName(reply, keys);
            var expectedVersion = reply.ReadNumber();
            var current = reply.ReadEntry(key);
            conflicts[index] = new VersionConflict(key, expectedVersion, current);
        }

        return conflicts;
    }
}
