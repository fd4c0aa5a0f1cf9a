using RedisLocking.EntityFrameworkCore.Tests.Contracts;
using RedisLocking.EntityFrameworkCore.Tests.Oracle;
using RedisLocking.EntityFrameworkCore.Tests.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerResponseStoreTests(Databases databases) : DbContextResponseStoreContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerApplicationTests(Databases databases) : ApplicationContract(databases, Provider.SqlServer);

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
public sealed class SqlServerHandlerTests(Databases databases) : HandlerContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerJoinedContextTests(Databases databases) : JoinedContextContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerLeaseLifetimeTests(Databases databases) : LeaseLifetimeContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerApplicationTransactionTests(Databases databases) : ApplicationTransactionContract(databases, Provider.SqlServer);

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
public sealed class SqlServerOracleTests(Databases databases) : OracleTests(databases, Provider.SqlServer, defaultHandlers: 50);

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
