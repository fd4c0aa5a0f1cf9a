namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>The contracts on SQLite, which has one writer at a time, no scopes and no idle limit.</summary>
public static class OnSqlite
{
    [Tier.Unit]
    public sealed class GuardTests() : GuardContract(new SqliteDriver());

    [Tier.Unit]
    public sealed class RejectedTransactionTests() : RejectedTransactionContract(new SqliteDriver());

    [Tier.Unit]
    public sealed class TableTests() : TableContract(new SqliteDriver());

    [Tier.Unit]
    public sealed class ResponseStoreTests() : SqlResponseStoreContract(new SqliteDriver());
}
