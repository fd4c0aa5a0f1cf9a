using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;
using RedisLocking.EntityFrameworkCore.Tests.Contracts;
using RedisLocking.EntityFrameworkCore.Tests.Leases;
using RedisLocking.EntityFrameworkCore.Tests.Oracle;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerResponseStoreTests : DbContextResponseStoreContract
{
    public SqlServerResponseStoreTests(Databases databases)
        : base(databases, Provider.SqlServer) =>
        SqlServerSettings.SkipIfReadsWait(
            nameof(Response_is_committed_together_with_the_data));
}

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerApplicationTests(Databases databases) : ApplicationContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerRunWithFenceTests(Databases databases) : RunWithFenceContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerRunLockedTests(Databases databases) : RunLockedContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerEarlyEndTests(Databases databases) : EarlyEndContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerGuaranteeTests(Databases databases) : GuaranteeContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerRecordTokenOnAcquireTests(Databases databases) : RecordTokenOnAcquireContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerTwoModulesTests(Databases databases) : TwoModulesContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerHandlerTests : HandlerContract
{
    public SqlServerHandlerTests(Databases databases)
        : base(databases, Provider.SqlServer) =>
        SqlServerSettings.SkipIfReadsWait(
            nameof(Every_kind_of_write_is_part_of_the_single_fenced_commit),
            nameof(Second_context_can_read_but_not_write_inside_a_fenced_handler),
            nameof(Second_context_can_join_the_fenced_transaction));
}

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerJoinedContextTests(Databases databases) : JoinedContextContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerLeaseLifetimeTests(Databases databases) : LeaseLifetimeContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerApplicationTransactionTests : ApplicationTransactionContract
{
    public SqlServerApplicationTransactionTests(Databases databases)
        : base(databases, Provider.SqlServer) =>
        SqlServerSettings.SkipIfReadsWait(
            nameof(Commit_inside_a_fenced_handler_takes_effect_only_with_the_fenced_commit),
            nameof(Outer_transaction_is_joined_and_commits_only_the_successful_handlers));
}

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerCreatedTableTests(Databases databases) : TableContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerLockedWriteTests(Databases databases) : LockedWriteContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerServerLockedWriteTests(Databases databases) : ServerLockedWriteContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerCartFenceTests(Databases databases) : CartFenceContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerJobFenceTests(Databases databases) : JobFenceContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerOracleTests : OracleTests
{
    public SqlServerOracleTests(Databases databases)
        : base(databases, Provider.SqlServer, defaultHandlers: 50)
    {
        Assert.SkipUnless(SqlServerSettings.HasReadCommittedSnapshot, "The oracle reads rows that an open transaction has changed.");
        Assert.SkipWhen(ProvidedSqlServer.HasMultipleActiveResultSets, "The oracle expects EF Core to roll back a failed save to its savepoint.");
    }
}

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerGuardTests : ServerGuardContract
{
    public SqlServerGuardTests(Databases databases)
        : base(databases, Provider.SqlServer)
    {
        var test = TestContext.Current.TestMethod!.MethodName;
        Assert.SkipWhen(
            test is nameof(Guard_fails_in_a_snapshot_that_misses_the_commit_of_a_previous_holder),
            "At REPEATABLE READ, SQL Server locks the rows and takes no snapshot.");
        Assert.SkipWhen(
            test is nameof(Paused_holder_blocks_the_next_one_only_for_its_TTL)
                or nameof(Idle_timeout_does_not_hide_the_exception_of_the_handler)
                or nameof(Idle_limit_follows_the_option_and_is_removed_after_the_transaction),
            "SQL Server has no idle limit.");
    }
}
