namespace RedisLocking.EntityFrameworkCore.Tests.Pools;

/// <summary>Specifies how a request writes to the database.</summary>
public enum HandlerStyle
{
    Save,
    RawSql,
    Transaction,
    TransactionScope,
    Fenced,
    Guard,
    DapperWithoutTransaction,
    DapperInTransaction,
    DapperInTransactionFromBeforeLock,
    DapperInTransactionExposedBeforeLock,
    DapperWithAcquiredLease,
    UseTransaction,
}
