using System.Text;
using System.Text.Json;
using RedisLocking.Optimistic;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Problems;
using RedisLocking.Server.Values;

namespace RedisLocking.Server.Transactions;

/// <summary>Converts a request body to a transaction. An error message includes the location, such as <c>then[2].transaction.compare[0]</c>.</summary>
internal sealed class TransactionReading(HttpContext context)
{
    /// <summary>Converts a transaction, including its nested transactions.</summary>
    /// <exception cref="ProblemException">The body is not a transaction, or exceeds the limits.</exception>
    public TransactionRequest Read(TransactionBody body, string where = "")
    {
        var dot = where.Length == 0 ? "" : where + ".";
        var comparisons = Each(body.Compare, $"{dot}compare", Read);
        var then = Each(body.Then, $"{dot}then", Read);
        var otherwise = Each(body.Else, $"{dot}else", Read);
        return Made(where.Length == 0 ? "The body" : where, () => new TransactionRequest(comparisons, then, otherwise));
    }

    private static Comparison Read(ComparisonBody? body, string where) =>
        body is { Key: { } key } && TargetOf(body) is { } target && OperatorOf(body.Operator) is { } @operator
            ? Made(where, () => new Comparison(target, key, @operator, OperandOf(body.Operand, target, where)))
            : throw ProblemException.BadRequest(
                $"{where} must be a comparison: "
                + "a target (\"version\", \"createRevision\", \"modifyRevision\", \"changeCount\", \"group\", \"sequence\" or \"value\"), a key, "
                + "an operator (\"equal\", \"notEqual\", \"greater\" or \"less\"), and an operand, which is a number or, for a value, any JSON.");

    private Operation Read(OperationBody? body, string where) => body switch
    {
        { Op: not "put", Ttl: not null } or { Op: not "put", Lease: not null } =>
            throw ProblemException.BadRequest($"{where}: only a put can have a ttl or a lease."),
        { Op: "next", Key: { } name, Value.ValueKind: JsonValueKind.Undefined, Transaction: null } =>
            Made(where, () => CreateNext(name, body.Count ?? 1)),
        { Count: not null } => throw ProblemException.BadRequest($"{where} has a count, which only \"next\" can have."),
        { Op: "get", Key: { } key, Value.ValueKind: JsonValueKind.Undefined, Transaction: null } => Made(where, () => Operation.Get(key)),
        { Op: "put", Key: { } key, Value.ValueKind: not JsonValueKind.Undefined, Transaction: null } =>
            Made(where, () => CreatePut(key, body, where)),
        { Op: "delete", Key: { } key, Value.ValueKind: JsonValueKind.Undefined, Transaction: null } => Made(where, () => Operation.Delete(key)),
        { Op: "group", Key: { } name, Value.ValueKind: JsonValueKind.Undefined, Transaction: null } => Made(where, () => Operation.GetGroup(name)),
        { Op: "transaction", Key: null, Value.ValueKind: JsonValueKind.Undefined, Transaction: { } nested } =>
            Operation.Nested(Read(nested, $"{where}.transaction")),
        _ => throw ProblemException.BadRequest(
            $"{where} must be an operation: an op (\"get\", \"delete\", \"group\" or \"next\") and a key; \"put\", a key and a value; "
            + "or \"transaction\" and a transaction. It must contain nothing else."),
    };

    private Operation CreatePut(string key, OperationBody body, string where)
    {
        var value = StoredJson.Of(body.Value, $"{where}.value");
        var lifetime = RequestedLifetime.Read(context, body.Ttl, body.Lease, $"{where}: ");
        return Operation.Put(key, value, expectedVersion: null, lifetime);
    }

    private static Operation CreateNext(string name, int count) =>
        count > 0 ? Operation.Next(name, count) : throw new ArgumentException("count must be 1 or more.");

    private static ComparisonTarget? TargetOf(ComparisonBody body) => (body.Target, body.Operand.ValueKind) switch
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

    private static ComparisonOperator? OperatorOf(string? text) => text switch
    {
        "equal" => ComparisonOperator.Equal,
        "notEqual" => ComparisonOperator.NotEqual,
        "greater" => ComparisonOperator.Greater,
        "less" => ComparisonOperator.Less,
        _ => null,
    };

    private static string OperandOf(JsonElement operand, ComparisonTarget target, string where) => target switch
    {
        ComparisonTarget.Text => TextOf(operand, where),
        ComparisonTarget.Json => Encoding.UTF8.GetString(StoredJson.Of(operand, $"{where}.operand").Span),
        _ => operand.GetRawText(),
    };

    private static string TextOf(JsonElement operand, string where)
    {
        try
        {
            return operand.GetString()!;
        }
        catch (InvalidOperationException)
        {
            throw ProblemException.BadRequest($"{where}.operand has half of a surrogate pair.");
        }
    }

    private static List<TTo> Each<TFrom, TTo>(IReadOnlyList<TFrom>? bodies, string where, Func<TFrom, string, TTo> read) =>
        [.. (bodies ?? []).Select((body, index) => read(body, $"{where}[{index}]"))];

    private static T Made<T>(string where, Func<T> make)
    {
        try
        {
            return make();
        }
        catch (ArgumentException mistake)
        {
            throw ProblemException.BadRequest(mistake, $"{where}: ");
        }
    }
}
