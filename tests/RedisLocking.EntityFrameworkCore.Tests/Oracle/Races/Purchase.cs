using System.Data;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Races;

internal enum TransactionStyle
{
    None,
    Context,
    Scope,
}

/// <summary>How a request reads the stock.</summary>
internal enum ReadStyle
{
    ScopedContext,
    FromSql,
    FactoryContext,
    SecondFencedType,
    UnfencedType,

    /// <summary>This needs <c>RecordTokenOnAcquire</c>.</summary>
    SeparateConnection,
}

/// <summary>How a request writes the stock.</summary>
internal enum WriteStyle
{
    Save,
    SaveOfTwoRows,
    ExecuteUpdate,
    RawSql,
    SecondFencedType,

    /// <summary>The handler only attaches its change, and the code around it saves.</summary>
    SaveAfterHandler,
}

/// <summary>Whether a request writes in a nested message, which has a lock that no other request uses.</summary>
internal enum NestingStyle
{
    None,
    Locked,
    Fenced,
}

/// <summary>Whether a request locks the product as one line of a cart, whose other product no other request uses.</summary>
internal enum CartStyle
{
    None,
    FirstLine,
    LastLine,
}

/// <summary>How a request acquires a lock.</summary>
internal enum LockStyle
{
    Message,
    RunLocked,
}

/// <summary>How a request ends its transaction.</summary>
internal enum TransactionOutcome
{
    Commit,
    Rollback,

    /// <summary>The write uses a context outside of the transaction, so it survives the rollback.</summary>
    RollbackAfterIndependentWrite,
}

/// <summary>A locked request that reads the stock and writes it back decremented, so any overlap with another request loses an update.</summary>
internal sealed record Purchase(ReadStyle Read, WriteStyle Write)
{
    public TransactionStyle Transaction { get; init; }

    public IsolationLevel Isolation { get; init; }

    public bool BeginsBeforeLock { get; init; }

    public bool ReadsBeforeLock { get; init; }

    public ReadStyle? ReadAfterCommit { get; init; }

    /// <summary>Gets whether the handler reads the stock before it begins its transaction or sends its nested message.</summary>
    public bool ReadsFirst { get; init; }

    public NestingStyle Nesting { get; init; }

    public LockStyle Lock { get; init; }

    /// <summary>Gets how the lock of <see cref="NestingStyle.Locked"/> is acquired.</summary>
    public LockStyle NestedLock { get; init; }

    public CartStyle Cart { get; init; }

    public TransactionOutcome Outcome { get; init; }

    public bool WritesIndependently => Outcome == TransactionOutcome.RollbackAfterIndependentWrite;

    public bool UsesSeparateConnection => Read == ReadStyle.SeparateConnection;

    /// <summary>
    /// Determines whether the transaction begins after the product's lock is acquired, or is READ COMMITTED and contains the write. All generated purchases
    /// meet the other conditions of the guarantee.
    /// </summary>
    public bool IsWithinGuarantee(Provider provider) => !BeginsBeforeLock || (IsReadCommitted(provider) && !WritesIndependently);

    /// <summary>Determines whether the transaction creates a snapshot with a read before the lock.</summary>
    public bool HasOldSnapshot(Provider provider) => BeginsBeforeLock && ReadsBeforeLock && UsesSnapshots(provider);

    /// <summary>Determines whether the transaction's snapshot can miss a commit of the previous holder, which warning 122 reports.</summary>
    public bool MayMissCommit(Provider provider)
    {
        var precedesNestedLock = Nesting != NestingStyle.None && Transaction != TransactionStyle.None;
        var precedesProductLock = BeginsBeforeLock && (ReadsBeforeLock || provider == Provider.PostgreSql);
        return UsesSnapshots(provider) && (precedesNestedLock || precedesProductLock);
    }

    private bool IsReadCommitted(Provider provider) => provider switch
    {
        Provider.PostgreSql => Isolation is IsolationLevel.ReadCommitted or IsolationLevel.Unspecified,
        Provider.Sqlite => false,

        // MySqlConnector ignores the isolation level of a scope.
        _ => Transaction == TransactionStyle.Context && Isolation == IsolationLevel.ReadCommitted,
    };

    private bool UsesSnapshots(Provider provider) => provider switch
    {
        Provider.PostgreSql => Isolation is IsolationLevel.RepeatableRead or IsolationLevel.Serializable,
        Provider.Sqlite => false,

        // MySqlConnector ignores the isolation level of a scope.
        _ => Transaction == TransactionStyle.Scope || Isolation is IsolationLevel.RepeatableRead or IsolationLevel.Unspecified,
    };
}
