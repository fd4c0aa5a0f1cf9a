using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>The contracts on PostgreSQL.</summary>
public static class OnPostgreSql
{
    [Tier.System]
    public sealed class GuardTests(PostgresServerFixture postgres) : GuardContract(new NpgsqlDriver(postgres));

    [Tier.System]
    public sealed class RejectedTransactionTests(PostgresServerFixture postgres) : RejectedTransactionContract(new NpgsqlDriver(postgres));

    [Tier.System]
    public sealed class TableTests(PostgresServerFixture postgres) : TableContract(new NpgsqlDriver(postgres));

    [Tier.System]
    public sealed class ResponseStoreTests(PostgresServerFixture postgres) : SqlResponseStoreContract(new NpgsqlDriver(postgres));

    [Tier.System]
    public sealed class ConcurrencyTests(PostgresServerFixture postgres) : ConcurrencyContract(new NpgsqlDriver(postgres));

    [Tier.System]
    public sealed class HistoryTests(PostgresServerFixture postgres) : HistoryContract(new NpgsqlDriver(postgres));

    [Tier.System]
    public sealed class ScopeTests(PostgresServerFixture postgres) : ScopeContract(new NpgsqlDriver(postgres));

    [Tier.System]
    public sealed class IdleLimitTests(PostgresServerFixture postgres) : IdleLimitContract(new NpgsqlDriver(postgres));

    [Tier.System]
    public sealed class SnapshotTests(PostgresServerFixture postgres) : SnapshotContract(new NpgsqlDriver(postgres));
}
