using System.Text;
using System.Text.Json;
using RedisLocking.Optimistic;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Values;

namespace RedisLocking.Server.Transactions;

/// <summary>Converts a request body to a transaction. An error message includes the location, such as <c>then[2].transaction.compare[0]</c>.</summary>
internal sealed class TransactionReader(HttpContext context)
{
    /// <summary>Converts a transaction, including its nested transactions.</summary>
    /// <exception cref="ProblemException">The body is not a transaction, or exceeds the limits.</exception>
    public TransactionRequest Read(TransactionBody body, string location = "")
    {
        var prefix = location.Length == 0 ? "" : location + ".";
        var comparisons = ReadAll(body.Compare, $"{prefix}compare", Read);
        var then = ReadAll(body.Then, $"{prefix}then", Read);
        var otherwise = ReadAll(body.Else, $"{prefix}else", Read);
        return CreateOrThrow(location.Length == 0 ? "The body" : location, () => new TransactionRequest(comparisons, then, otherwise));
    }

    private static Comparison Read(ComparisonBody? body, string location)
    {
        if (body is not { Key: { } key } || ParseTarget(body) is not { } target || ParseOperator(body.Operator) is not { } @operator)
        {
            throw ProblemException.BadRequest(
                $"{location} must be a comparison: "
                + "a target (\"version\", \"createRevision\", \"modifyRevision\", \"changeCount\", \"group\", \"sequence\" or \"value\"), a key, "
                + "an operator (\"equal\", \"notEqual\", \"greater\" or \"less\"), and an operand, which is a number or, for a value, any JSON.");
        }

        return CreateOrThrow(location, () => new Comparison(target, key, @operator, ReadOperand(body.Operand, target, location)));
    }

    private Operation Read(OperationBody? body, string location) => body switch
    {
        { Op: not "put", Ttl: not null } or { Op: not "put", Lease: not null } =>
            throw ProblemException.BadRequest($"{location}: only a put can have a ttl or a lease."),
        { Op: "next", Key: { } name, Value.ValueKind: JsonValueKind.Undefined, Transaction: null } =>
            CreateOrThrow(location, () => CreateNext(name, body.Count ?? 1)),
        { Count: not null } => throw ProblemException.BadRequest($"{location} has a count, which only \"next\" can have."),
        { Op: "get", Key: { } key, Value.ValueKind: JsonValueKind.Undefined, Transaction: null } => CreateOrThrow(location, () => Operation.Get(key)),
        { Op: "put", Key: { } key, Value.ValueKind: not JsonValueKind.Undefined, Transaction: null } =>
            CreateOrThrow(location, () => CreatePut(key, body, location)),
        { Op: "delete", Key: { } key, Value.ValueKind: JsonValueKind.Undefined, Transaction: null } => CreateOrThrow(location, () => Operation.Delete(key)),
        { Op: "group", Key: { } name, Value.ValueKind: JsonValueKind.Undefined, Transaction: null } => CreateOrThrow(location, () => Operation.GetGroup(name)),
        { Op: "transaction", Key: null, Value.ValueKind: JsonValueKind.Undefined, Transaction: { } nested } =>
            Operation.Nested(Read(nested, $"{location}.transaction")),
        _ => throw ProblemException.BadRequest(
            $"{location} must be an operation: an op (\"get\", \"delete\", \"group\" or \"next\") and a key; \"put\", a key and a value; "
            + "or \"transaction\" and a transaction. It must contain nothing else."),
    };

    private Operation CreatePut(string key, OperationBody body, string location)
    {
        var value = StoredJson.Validate(body.Value, $"{location}.value");
        var lifetime = RequestedLifetime.Read(context, body.Ttl, body.Lease, $"{location}: ");
        return Operation.Put(key, value, expectedVersion: null, lifetime);
    }

    private static Operation CreateNext(string name, int count) =>
        count > 0 ? Operation.Next(name, count) : throw new ArgumentException("count must be 1 or more.");

    private static ComparisonTarget? ParseTarget(ComparisonBody body) => (body.Target, body.Operand.ValueKind) switch
    {
        ("value", JsonValueKind.String) => ComparisonTarget.Text,
        ("value", JsonValueKind.Number) => ComparisonTarget.Number,
        ("version", JsonValueKind.Number) => ComparisonTarget.Version,
        ("createRevision", JsonValueKind.Number) => ComparisonTarget.CreateRevision,
        ("modifyRevision", JsonValueKind.Number) => ComparisonTarget.ModifyRevision,
        ("value", not JsonValueKind.Undefined) => ComparisonTarget.Json,
        ("changeCount", JsonValueKind.Number) => ComparisonTarget.ChangeCount,
        ("sequence", JsonValueKind.Number) => ComparisonTarget.NextNumber,
        ("group", JsonValueKind.Number) => ComparisonTarget.GroupVersion,
        _ => null,
    };

    private static ComparisonOperator? ParseOperator(string? text) => text switch
    {
        "equal" => ComparisonOperator.Equal,
        "notEqual" => ComparisonOperator.NotEqual,
        "greater" => ComparisonOperator.Greater,
        "less" => ComparisonOperator.Less,
        _ => null,
    };

    private static string ReadOperand(JsonElement operand, ComparisonTarget target, string location) => target switch
    {
        ComparisonTarget.Text => ReadString(operand, location),
        ComparisonTarget.Json => Encoding.UTF8.GetString(StoredJson.Validate(operand, $"{location}.operand").Span),
        _ => operand.GetRawText(),
    };

    private static string ReadString(JsonElement operand, string location)
    {
        try
        {
            return operand.GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw ProblemException.BadRequest($"{location}.operand has half of a surrogate pair.");
        }
    }

    private static List<TTo> ReadAll<TFrom, TTo>(IReadOnlyList<TFrom>? bodies, string location, Func<TFrom, string, TTo> read) =>
        [.. (bodies ?? []).Select((body, index) => read(body, $"{location}[{index}]"))];

    private static T CreateOrThrow<T>(string location, Func<T> factory)
    {
        try
        {
            return factory();
        }
        catch (ArgumentException exception)
        {
            throw ProblemException.BadRequest(exception, $"{location}: ");
        }
    }
}
