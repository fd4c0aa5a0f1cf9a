namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>The contracts on SQL Server.</summary>
public static class OnSqlServer
{
    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class GuardTests() : GuardContract(new SqlClientDriver());

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class RejectedTransactionTests() : RejectedTransactionContract(new SqlClientDriver());

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class TableTests() : TableContract(new SqlClientDriver());

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class ResponseStoreTests() : SqlResponseStoreContract(new SqlClientDriver());

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class ConcurrencyTests() : ConcurrencyContract(new SqlClientDriver());

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class HistoryTests() : HistoryContract(new SqlClientDriver());

    [Trait("Category", "Databases")]
    [Tier.System]
    public sealed class ScopeTests() : ScopeContract(new SqlClientDriver());
}
