using System.Data;
using CsCheck;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Races;

/// <summary>Two purchases of one product in two processes. The first one acquires the lock first.</summary>
/// <param name="First">The request with the older fencing token.</param>
/// <param name="Second">The request with the newer fencing token.</param>
/// <param name="LeaseExpires">Whether the second request can acquire the lock while the first one still runs.</param>
/// <param name="RecordsOnAcquire">The value of <see cref="DbContextFencingOptions.RecordTokenOnAcquire"/>.</param>
/// <param name="Schedule">Each bit selects the request that performs the next step.</param>
internal sealed record Race(Purchase First, Purchase Second, bool LeaseExpires, bool RecordsOnAcquire, uint Schedule)
{
    public bool FenceRowExists { get; init; }

    /// <summary>Gets whether the first process detects the loss of its lease when the second request acquires the lock.</summary>
    public bool DetectsLoss { get; init; }

    public bool HasIndependentWrite => First.WritesIndependently || Second.WritesIndependently;

    public static Race Generate(Provider provider, int seed)
    {
        var random = SeededRandom.Create(stream: 3, seed);
        var first = GeneratePurchase(provider, random);
        var second = GeneratePurchase(provider, random);
        var recordsOnAcquire = first.UsesSeparateConnection || second.UsesSeparateConnection || random.Next(8) == 0;
        var leaseExpires = random.Next(3) > 0;
        var schedule = random.Next();
        var fenceRowExists = random.Next(2) == 0;
        var detectsLoss = random.Next(2) == 0;
        first = WithCart(first, random);
        second = WithCart(second, random);
        return new Race(WithLockStyles(first, random), WithLockStyles(second, random), leaseExpires, recordsOnAcquire, schedule)
        {
            FenceRowExists = fenceRowExists,
            DetectsLoss = detectsLoss,
        };
    }

    public bool IsWithinGuarantee(Provider provider) => First.IsWithinGuarantee(provider) && Second.IsWithinGuarantee(provider);

    public bool HasOldSnapshot(Provider provider) => First.HasOldSnapshot(provider) || Second.HasOldSnapshot(provider);

    public bool MayMissCommit(Provider provider) => First.MayMissCommit(provider) || Second.MayMissCommit(provider);

    private static Purchase WithCart(Purchase purchase, PCG random) => random.Next(6) switch
    {
        0 => purchase with { Cart = CartStyle.FirstLine },
        1 or 2 => purchase with { Cart = CartStyle.LastLine },
        _ => purchase,
    };

    private static Purchase WithLockStyles(Purchase purchase, PCG random) => purchase with
    {
        Lock = random.Next(2) == 0 ? LockStyle.Message : LockStyle.RunLocked,
        NestedLock = random.Next(2) == 0 ? LockStyle.Message : LockStyle.RunLocked,
    };

    private static Purchase GeneratePurchase(Provider provider, PCG random)
    {
        var isSqlite = provider == Provider.Sqlite;
        var transaction = Pick(TransactionStyle.None, TransactionStyle.Context, isSqlite ? TransactionStyle.None : TransactionStyle.Scope);
        var beginsBeforeLock = transaction != TransactionStyle.None && random.Next(2) == 0;
        var write = Pick(Enum.GetValues<WriteStyle>());

        // These combinations would write outside of the request's transaction.
        var bypassesTransaction = write switch
        {
            WriteStyle.SecondFencedType => transaction == TransactionStyle.Context,
            WriteStyle.SaveAfterHandler => transaction != TransactionStyle.None && !beginsBeforeLock,
            _ => false,
        };
        var read = Pick([ReadStyle.ScopedContext, ReadStyle.ScopedContext, .. Enum.GetValues<ReadStyle>()]);
        var purchase = new Purchase(read, bypassesTransaction ? WriteStyle.Save : write)
        {
            Transaction = transaction,
            Isolation = isSqlite ? IsolationLevel.Unspecified : PickIsolation(transaction),
            BeginsBeforeLock = beginsBeforeLock,
            ReadsBeforeLock = random.Next(2) == 0,
            ReadAfterCommit = random.Next(3) == 0
                ? null
                : Pick(ReadStyle.ScopedContext, ReadStyle.FromSql, ReadStyle.FactoryContext, ReadStyle.SecondFencedType),
            ReadsFirst = random.Next(2) == 0,
        };

        // A [Fenced] handler must save through its own context. On SQLite, an independent write would wait for the request's transaction.
        var canNest = purchase.Write is not (WriteStyle.SaveAfterHandler or WriteStyle.SecondFencedType);
        var canWriteIndependently = beginsBeforeLock && transaction == TransactionStyle.Context && !isSqlite;
        return random.Next(8) switch
        {
            0 when canNest => purchase with { Nesting = NestingStyle.Locked },
            1 or 2 when canNest => purchase with { Nesting = NestingStyle.Fenced },
            3 when beginsBeforeLock => purchase with { Outcome = TransactionOutcome.Rollback },
            4 when canWriteIndependently => purchase with
            {
                Outcome = TransactionOutcome.RollbackAfterIndependentWrite,
                Write = WriteStyle.SecondFencedType,
                Isolation = IsolationLevel.ReadCommitted,
                ReadAfterCommit = null,
            },
            _ => purchase,
        };

        IsolationLevel PickIsolation(TransactionStyle style) => Pick(
            IsolationLevel.ReadCommitted, IsolationLevel.RepeatableRead, IsolationLevel.Serializable,
            style == TransactionStyle.Context ? IsolationLevel.Unspecified : IsolationLevel.ReadCommitted);

        T Pick<T>(params T[] choices) => choices[random.Next((uint)choices.Length)];
    }
}
