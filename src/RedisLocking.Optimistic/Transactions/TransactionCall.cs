using System.Globalization;
using System.Reflection;
using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Transactions;

/// <summary>Represents a call of <c>transact.lua</c>.</summary>
internal sealed class TransactionCall(TransactionRequest request, EncodedTransaction encoded) : StoreCall(request.Writes ? Writes : Reads, request.FirstKey)
{
    private const string NotComparable = "COMPARE ";
    private const string LeaseHasEnded = "ENDED ";
    private const string ReadsTooMuch = "LARGE ";

    // The script accesses undeclared keys only for an index, a history, a lifetime, a sequence, or a lease of a session.
    private static readonly RedisScript Transact = RedisScript.LoadFrom(Assembly.GetExecutingAssembly(), "Transactions/transact.lua").Unflagged();

    private static readonly CallKind Writes = new(Transact, hasRevision: true, writes: true);

    private static readonly CallKind Reads = new(Transact, hasRevision: true, writes: false);

    public override IReadOnlyList<StoreKey> Keys => encoded.Keys;

    public override byte[] Arguments => encoded.Arguments;

    public override Growth Growth => new(EstimateGrowth(request));

    public override Exception ToException(string error)
    {
        if (error.StartsWith(ReadsTooMuch, StringComparison.Ordinal))
        {
            return new ArgumentException(
                $"The transaction reads and compares more than {error[ReadsTooMuch.Length..]} bytes of values. Nothing was changed. "
                + "Read fewer values at a time.",
                nameof(request));
        }

        var isEnded = error.StartsWith(LeaseHasEnded, StringComparison.Ordinal);
        if (!isEnded && !error.StartsWith(NotComparable, StringComparison.Ordinal))
            return base.ToException(error);

        // Both errors consist of the code and the one-based position of a key. COMPARE also has a description of the value's type.
        var words = error.Split(' ', 3);
        var position = int.Parse(words[1], CultureInfo.InvariantCulture);
        if (isEnded)
            return LifetimeRules.CreateLeaseLostException(encoded.Keys[position - 1].Name);
        return new InvalidOperationException(EntryNames.NotComparable(encoded.Keys[position - 1].Name, words[2], GetTarget(position)));
    }

    private static long EstimateGrowth(TransactionRequest transaction) => Math.Max(transaction.Then.Sum(EstimateGrowth), transaction.Else.Sum(EstimateGrowth));

    private static long EstimateGrowth(Operation operation) => operation switch
    {
        { Kind: OperationKind.Put } or { Count: > 0 } => Growth.EstimateForKey(operation.Key, operation.Value.Length),
        { Transaction: { } nested } => EstimateGrowth(nested),
        _ => 0,
    };

    private ComparisonTarget GetTarget(int position) => encoded.OrderedAsText.Contains(position) ? ComparisonTarget.Text : ComparisonTarget.Number;
}
