using System.Globalization;
using RedisLocking.Names;

namespace RedisLocking.Optimistic;

/// <summary>
/// Represents a transaction that a store can execute. Applications use <see cref="TransactionExtensions.Txn"/>. The constructor checks the
/// limits.
/// </summary>
public sealed class TransactionRequest
{
    /// <summary>Initializes a new instance of the <see cref="TransactionRequest"/> class.</summary>
    /// <param name="comparisons">The conditions. If all of them are met, or there are none, <paramref name="then"/> is executed.</param>
    /// <param name="then">The operations to execute in order if all conditions are met.</param>
    /// <param name="otherwise">The operations to execute in order if a condition isn't met.</param>
    /// <exception cref="ArgumentException">The transaction has no key, or exceeds a limit of <see cref="StoreLimits"/>.</exception>
    public TransactionRequest(IReadOnlyList<Comparison> comparisons, IReadOnlyList<Operation> then, IReadOnlyList<Operation> otherwise)
    {
        ArgumentNullException.ThrowIfNull(comparisons);
        ArgumentNullException.ThrowIfNull(then);
        ArgumentNullException.ThrowIfNull(otherwise);
        ThrowIfNotSerialized(comparisons);

        Comparisons = comparisons;
        Then = then;
        Else = otherwise;
        var thenBranch = Summarize(then);
        var elseBranch = Summarize(otherwise);
        OperationCount = Math.Max(thenBranch.OperationCount, elseBranch.OperationCount);
        ComparisonCount = comparisons.Count + thenBranch.ComparisonCount + elseBranch.ComparisonCount;
        Depth = 1 + Math.Max(thenBranch.Depth, elseBranch.Depth);
        Writes = thenBranch.Writes || elseBranch.Writes;
        FirstKey = FindFirstKey(comparisons, then, otherwise)
            ?? throw new ArgumentException("A transaction needs at least one comparison or operation.", nameof(then));
        ThrowIfAbove(OperationCount, StoreLimits.MaxOperations, "operations");
        ThrowIfAbove(ComparisonCount, StoreLimits.MaxOperations, "comparisons");
        ThrowIfAbove(Depth, StoreLimits.MaxDepth, "levels");
    }

    /// <summary>Gets the conditions.</summary>
    public IReadOnlyList<Comparison> Comparisons { get; }

    /// <summary>Gets the operations to execute if all conditions are met.</summary>
    public IReadOnlyList<Operation> Then { get; }

    /// <summary>Gets the operations to execute if a condition isn't met.</summary>
    public IReadOnlyList<Operation> Else { get; }

    /// <summary>Gets the maximum number of operations that can be executed, including nested ones.</summary>
    public int OperationCount { get; }

    /// <summary>Gets the number of comparisons, including nested ones.</summary>
    public int ComparisonCount { get; }

    /// <summary>Gets the nesting depth, which is 1 if there is no nested transaction.</summary>
    public int Depth { get; }

    /// <summary>Gets a value indicating whether the transaction may change something.</summary>
    public bool Writes { get; }

    /// <summary>Gets the first key, which identifies the transaction in errors and logs.</summary>
    public string FirstKey { get; }

    private static void ThrowIfNotSerialized(IReadOnlyList<Comparison> comparisons)
    {
        for (var index = 0; index < comparisons.Count; index++)
        {
            if (comparisons[index].NeedsSerialization)
            {
                throw new ArgumentException(
                    $"'{Printable.Escape(comparisons[index].Key)}' is compared with a value of an application-defined type. "
                    + "Use store.Txn(), which converts it to JSON.",
                    nameof(comparisons));
            }
        }
    }

    private static BranchSummary Summarize(IReadOnlyList<Operation> operations)
    {
        var count = operations.Count;
        var comparisons = 0;
        var depth = 0;
        var writes = false;
        for (var index = 0; index < operations.Count; index++)
        {
            var operation = operations[index];
            var allocatesNumbers = operation.Count > 0;
            writes |= allocatesNumbers || operation.Kind is OperationKind.Put or OperationKind.Delete;
            if (operation.Transaction is not { } nested)
                continue;
            count += nested.OperationCount;
            comparisons += nested.ComparisonCount;
            depth = Math.Max(depth, nested.Depth);
            writes |= nested.Writes;
        }

        return new BranchSummary(count, comparisons, depth, writes);
    }

    private static string? FindFirstKey(IReadOnlyList<Comparison> comparisons, IReadOnlyList<Operation> then, IReadOnlyList<Operation> otherwise)
    {
        if (comparisons.Count > 0)
            return comparisons[0].Key;

        var operations = then.Count > 0 ? then : otherwise;
        if (operations.Count == 0)
            return null;
        return operations[0].Transaction?.FirstKey ?? operations[0].Key;
    }

    private static void ThrowIfAbove(int count, int max, string unit)
    {
        if (count > max)
        {
            throw new ArgumentException(
                string.Create(CultureInfo.InvariantCulture, $"The transaction has {count} {unit}; at most {max} are allowed."), nameof(Then));
        }
    }

    /// <summary>Describes the operations of one branch, including its nested transactions.</summary>
    private readonly record struct BranchSummary(int OperationCount, int ComparisonCount, int Depth, bool Writes);
}
