using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace RedisLocking.Server.Transactions;

/// <summary>A transaction, which atomically executes one list of operations if all comparisons are true, and another list otherwise.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record TransactionBody
{
    /// <summary>The comparisons. Without any, <c>then</c> is executed.</summary>
    public IReadOnlyList<ComparisonBody?>? Compare { get; init; }

    /// <summary>The operations that are executed, in this order, if all comparisons are true.</summary>
    public IReadOnlyList<OperationBody?>? Then { get; init; }

    /// <summary>The operations that are executed, in this order, if a comparison is false.</summary>
    public IReadOnlyList<OperationBody?>? Else { get; init; }
}

/// <summary>A comparison of a transaction.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record ComparisonBody
{
    /// <summary>
    /// <c>version</c>, <c>createRevision</c>, <c>modifyRevision</c> or <c>changeCount</c> (0 if there is no value), <c>value</c>, <c>group</c> for the
    /// version of a group, or <c>sequence</c> for the next number of a sequence.
    /// </summary>
    [AllowedValues("version", "createRevision", "modifyRevision", "changeCount", "value", "group", "sequence")]
    public string? Target { get; init; }

    /// <summary>The key of the value, or the name of the group or the sequence.</summary>
    public string? Key { get; init; }

    /// <summary><c>equal</c>, <c>notEqual</c>, <c>greater</c> or <c>less</c>.</summary>
    [AllowedValues("equal", "notEqual", "greater", "less")]
    public string? Operator { get; init; }

    /// <summary>The number to compare with. For the target <c>value</c>, it can also be a string, or any JSON with <c>equal</c> or <c>notEqual</c>.</summary>
    public JsonElement Operand { get; init; }
}

/// <summary>An operation of a transaction.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record OperationBody
{
    /// <summary>
    /// <c>get</c>, <c>put</c> or <c>delete</c> for a value, <c>group</c> to read the version of a group, <c>next</c> to take numbers from a sequence, or
    /// <c>transaction</c> to execute a nested transaction.
    /// </summary>
    [AllowedValues("get", "put", "delete", "group", "next", "transaction")]
    public string? Op { get; init; }

    /// <summary>The key of the value, or the name of the group or the sequence.</summary>
    public string? Key { get; init; }

    /// <summary>The count of numbers to take, 1 or more. Only for <c>next</c>. Default: 1.</summary>
    [Range(1, int.MaxValue)]
    public int? Count { get; init; }

    /// <summary>The new value: any JSON, up to 1 MB.</summary>
    public JsonElement Value { get; init; }

    /// <summary>
    /// The time after which the value expires: a number and a unit, such as <c>30s</c>. Only for <c>put</c>. Without ttl or lease, the value doesn't
    /// expire.
    /// </summary>
    public string? Ttl { get; init; }

    /// <summary>The handle of a lease. The value is deleted when that lease ends. Only for <c>put</c>.</summary>
    public string? Lease { get; init; }

    /// <summary>The nested transaction.</summary>
    public TransactionBody? Transaction { get; init; }
}
