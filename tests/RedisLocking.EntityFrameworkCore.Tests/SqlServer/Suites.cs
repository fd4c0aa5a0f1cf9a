using RedisLocking.EntityFrameworkCore.Tests.Contracts;
using RedisLocking.EntityFrameworkCore.Tests.Oracle;
using RedisLocking.EntityFrameworkCore.Tests.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerAnswerTests(Databases databases) : AnswerContract(databases, Provider.SqlServer);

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
public sealed class SqlServerHandlerTests(Databases databases) : HandlerContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerJoinedContextTests(Databases databases) : JoinedContextContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerLeaseLifeTests(Databases databases) : LeaseLifeContract(databases, Provider.SqlServer);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerOwnTransactionTests(Databases databases) : OwnTransactionContract(databases, Provider.SqlServer);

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
public sealed class SqlServerOracleTests(Databases databases) : OracleTests(databases, Provider.SqlServer, usualHandlers: 50);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class SqlServerGuardTests : ServerGuardContract
{
    public SqlServerGuardTests(Databases databases)
        : base(databases, Provider.SqlServer)
    {
        var test = TestContext.Current.TestMethod!.MethodName;
        Assert.SkipWhen(
            test is nameof(A_snapshot_that_lacks_the_commit_of_an_earlier_holder_is_refused),
            "At REPEATABLE READ, SQL Server locks the rows and takes no snapshot.");
        Assert.SkipWhen(
            test is nameof(A_paused_holder_blocks_the_next_one_only_for_its_TTL)
                or nameof(The_end_of_an_idle_transaction_does_not_hide_the_exception_of_the_handler)
                or nameof(The_idle_limit_follows_the_option_and_ends_with_the_transaction),
            "SQL Server has no idle limit.");
    }
}
