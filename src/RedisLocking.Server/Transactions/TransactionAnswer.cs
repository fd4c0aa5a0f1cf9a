using System.Text.Json.Serialization;
using RedisLocking.Optimistic;
using RedisLocking.Server.Bodies;

namespace RedisLocking.Server.Transactions;

/// <summary>The result of a transaction.</summary>
/// <param name="Succeeded">True if all comparisons were true and <c>then</c> was executed. False if <c>else</c> was.</param>
/// <param name="Revision">The revision of the store after the transaction. If the transaction changed anything, this is its revision.</param>
/// <param name="Results">The results of the executed operations, in order.</param>
internal sealed record TransactionAnswer(bool Succeeded, long Revision, IReadOnlyList<OperationAnswer> Results)
{
    public static TransactionAnswer From(TransactionReply reply, TransactionRequest request)
    {
        var executed = reply.Succeeded ? request.Then : request.Else;
        return new TransactionAnswer(reply.Succeeded, reply.Revision, [.. executed.Zip(reply.Replies, OperationAnswer.From)]);
    }
}

/// <summary>The result of an operation.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "op")]
[JsonDerivedType(typeof(GetAnswer), "get")]
[JsonDerivedType(typeof(PutAnswer), "put")]
[JsonDerivedType(typeof(DeleteAnswer), "delete")]
[JsonDerivedType(typeof(GroupAnswer), "group")]
[JsonDerivedType(typeof(NestedAnswer), "transaction")]
[JsonDerivedType(typeof(NextAnswer), "next")]
internal closed record OperationAnswer
{
    public static OperationAnswer From(Operation operation, OperationReply reply) => operation.Kind switch
    {
        OperationKind.Get => new GetAnswer(operation.Key, reply.Entry is { } entry ? EntryAnswer.From(entry) : null),
        OperationKind.Put => new PutAnswer(operation.Key, reply.Entry!.Version, reply.Entry.CreateRevision, reply.Entry.ModifyRevision),
        OperationKind.Delete => new DeleteAnswer(operation.Key, reply.DeletedVersion),
        OperationKind.GetGroup => new GroupAnswer(operation.Key, reply.GroupVersion),
        OperationKind.Next => NextAnswer.From(operation.Key, new SequenceRange(reply.NextNumber, operation.Count, reply.Range!)),
        _ => new NestedAnswer(TransactionAnswer.From(reply.Transaction!, operation.Transaction!)),
    };
}

/// <summary>The result of reading a value.</summary>
/// <param name="Key">The key of the value.</param>
/// <param name="Entry">The value. Null if there is none.</param>
internal sealed record GetAnswer(string Key, EntryAnswer? Entry) : OperationAnswer;

/// <summary>A value with its version and revisions.</summary>
/// <param name="Value">The value.</param>
/// <param name="Version">The version. A key never has the same version twice.</param>
/// <param name="CreateRevision">The revision of the transaction that created it.</param>
/// <param name="ModifyRevision">The revision of the transaction that changed it last.</param>
internal sealed record EntryAnswer(StoredJson Value, long Version, long CreateRevision, long ModifyRevision)
{
    public static EntryAnswer From(StoredEntry entry) => new(new StoredJson(entry.Value), entry.Version, entry.CreateRevision, entry.ModifyRevision);
}

/// <summary>The result of writing a value.</summary>
/// <param name="Key">The key of the value.</param>
/// <param name="Version">The new version.</param>
/// <param name="CreateRevision">The revision of the transaction that created it.</param>
/// <param name="ModifyRevision">The revision of this transaction.</param>
internal sealed record PutAnswer(string Key, long Version, long CreateRevision, long ModifyRevision) : OperationAnswer;

/// <summary>The result of deleting a value.</summary>
/// <param name="Key">The key of the value.</param>
/// <param name="Version">The version of the deleted value. 0 if there was none.</param>
internal sealed record DeleteAnswer(string Key, long Version) : OperationAnswer;

/// <summary>The version of a group.</summary>
/// <param name="Key">The name of the group.</param>
/// <param name="Version">The version. 0 if the group has no members.</param>
internal sealed record GroupAnswer(string Key, long Version) : OperationAnswer;

/// <summary>The numbers that were taken from a sequence.</summary>
/// <param name="Key">The name of the sequence.</param>
/// <param name="First">The first number.</param>
/// <param name="Last">The last number. The numbers are consecutive. In a cycling sequence, the minimum follows the maximum.</param>
internal sealed record NextAnswer(string Key, long First, long Last) : OperationAnswer
{
    public static NextAnswer From(string name, SequenceRange numbers) => new(name, numbers.First, numbers.Last);
}

/// <summary>The result of a nested transaction.</summary>
/// <param name="Transaction">The result.</param>
internal sealed record NestedAnswer(TransactionAnswer Transaction) : OperationAnswer;
