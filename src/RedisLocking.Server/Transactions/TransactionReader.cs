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
    /// <param name="body">The transaction in the request.</param>
    /// <param name="location">The location of a nested transaction, or an empty string for the request body.</param>
    /// <exception cref="ProblemException">The body is not a transaction, or exceeds the limits.</exception>
    public TransactionRequest Read(TransactionBody body, string location = "")
    {
        var isNested = location.Length > 0;
        var prefix = isNested ? location + "." : "";
        var comparisons = ReadAll(body.Compare, $"{prefix}compare", ReadComparison);
        var then = ReadAll(body.Then, $"{prefix}then", ReadOperation);
        var otherwise = ReadAll(body.Else, $"{prefix}else", ReadOperation);
        return CreateOrThrow(isNested ? location : "The body", () => new TransactionRequest(comparisons, then, otherwise));
    }

    private static Comparison ReadComparison(ComparisonBody? body, string location)
    {
        if (body is not { Key: { } key })
            throw CreateNotAComparisonException(location);
        var target = ParseTarget(body) ?? throw CreateNotAComparisonException(location);
        var comparisonOperator = ParseOperator(body.Operator) ?? throw CreateNotAComparisonException(location);
        return CreateOrThrow(location, () => new Comparison(target, key, comparisonOperator, ReadOperand(body.Operand, target, location)));
    }

    private Operation ReadOperation(OperationBody? body, string location)
    {
        if (body is null)
            throw CreateNotAnOperationException(location);

        var hasLifetime = body.Ttl is not null || body.Lease is not null;
        if (hasLifetime && body.Op != "put")
            throw ProblemException.BadRequest($"{location}: only a put can have a ttl or a lease.");

        var hasValue = body.Value.ValueKind != JsonValueKind.Undefined;
        var hasNoContent = !hasValue && body.Transaction is null;
        return body switch
        {
            { Op: "next", Key: { } name } when hasNoContent => CreateOrThrow(location, () => CreateNext(name, body.Count ?? 1)),
            { Count: not null } => throw ProblemException.BadRequest($"{location} has a count, which only \"next\" can have."),
            { Op: "get", Key: { } key } when hasNoContent => CreateOrThrow(location, () => Operation.Get(key)),
            { Op: "delete", Key: { } key } when hasNoContent => CreateOrThrow(location, () => Operation.Delete(key)),
            { Op: "group", Key: { } name } when hasNoContent => CreateOrThrow(location, () => Operation.GetGroup(name)),
            { Op: "put", Key: { } key, Transaction: null } when hasValue => CreateOrThrow(location, () => CreatePut(key, body, location)),
            { Op: "transaction", Key: null, Transaction: { } nested } when !hasValue => Operation.Nested(Read(nested, $"{location}.transaction")),
            _ => throw CreateNotAnOperationException(location),
        };
    }

    private static ProblemException CreateNotAComparisonException(string location) => ProblemException.BadRequest(
        $"{location} must be a comparison: "
        + "a target (\"version\", \"createRevision\", \"modifyRevision\", \"changeCount\", \"group\", \"sequence\" or \"value\"), a key, "
        + "an operator (\"equal\", \"notEqual\", \"greater\" or \"less\"), and an operand, which is a number or, for a value, any JSON.");

    private static ProblemException CreateNotAnOperationException(string location) => ProblemException.BadRequest(
        $"{location} must be an operation: an op (\"get\", \"delete\", \"group\" or \"next\") and a key; \"put\", a key and a value; "
        + "or \"transaction\" and a transaction. It must contain nothing else.");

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

    /// <summary>Calls the factory, and converts its <see cref="ArgumentException"/> to a 400 problem that includes the location.</summary>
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
