using System.Globalization;
using System.Reflection;
using RedisLocking.Core.Optimistic;
using RedisLocking.Optimistic.Calls;
using RedisLocking.Optimistic.Keys;
using RedisLocking.Scripting;

namespace RedisLocking.Optimistic.Transactions;

/// <summary>Represents a call of <c>transact.lua</c>, which executes a transaction, and converts the script's errors to exceptions.</summary>
internal sealed class TransactionCall(TransactionRequest request, EncodedTransaction encoded)
    : StoreCall(request.Writes ? WriteKind : ReadKind, request.FirstKey)
{
    private const string NotComparablePrefix = "COMPARE ";
    private const string LeaseInvalidPrefix = "ENDED ";
    private const string ReadLimitPrefix = "LARGE ";

    // Load the script without the flag that allows access to undeclared keys. It needs such keys for an index, a history, a lifetime, a
    // sequence, or a session's lease. If the server rejects the access, the call is resent with the flag.
    private static readonly ServerScript TransactScript = ServerScript.LoadFrom(Assembly.GetExecutingAssembly(), "Transactions/transact.lua").Unflagged();

    private static readonly CallKind WriteKind = new(TransactScript, hasRevision: true, writes: true);

    private static readonly CallKind ReadKind = new(TransactScript, hasRevision: true, writes: false);

    public override IReadOnlyList<StoreKey> Keys => encoded.Keys;

    public override byte[] Arguments => encoded.Arguments;

    public override MemoryGrowth Growth => new(EstimateGrowth(request));

    public override Exception ToException(string error)
    {
        if (error.StartsWith(ReadLimitPrefix, StringComparison.Ordinal))
        {
            return new ArgumentException(
                $"The transaction reads and compares more than {error[ReadLimitPrefix.Length..]} bytes of values. Nothing was changed. "
                + "Read fewer values at a time.",
                nameof(request));
        }

        var isLeaseInvalid = error.StartsWith(LeaseInvalidPrefix, StringComparison.Ordinal);
        if (!isLeaseInvalid && !error.StartsWith(NotComparablePrefix, StringComparison.Ordinal))
            return base.ToException(error);

        // Both errors consist of the code and the one-based position of a key, as in "ENDED 2". COMPARE also describes the value's type,
        // as in "COMPARE 1 a string".
        var words = error.Split(' ', 3);
        var position = int.Parse(words[1], CultureInfo.InvariantCulture);
        var keyName = encoded.Keys[position - 1].Name;
        if (isLeaseInvalid)
            return LifetimeRules.CreateLeaseLostException(keyName);

        var actualType = words[2];
        return new InvalidOperationException(EntryNames.FormatNotComparableMessage(keyName, actualType, GetTarget(position)));
    }

    private static long EstimateGrowth(TransactionRequest transaction) => Math.Max(transaction.Then.Sum(EstimateGrowth), transaction.Else.Sum(EstimateGrowth));

    private static long EstimateGrowth(Operation operation) => operation switch
    {
        { Kind: OperationKind.Put } or { Count: > 0 } => MemoryGrowth.EstimateForKey(operation.Key, operation.Value.Length),
        { Transaction: { } nested } => EstimateGrowth(nested),
        _ => 0,
    };

    private ComparisonTarget GetTarget(int position) => encoded.TextOrderedPositions.Contains(position) ? ComparisonTarget.Text : ComparisonTarget.Number;
}
