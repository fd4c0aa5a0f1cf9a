using System.Reflection;
using RedisLocking.EntityFrameworkCore.Tests.Contracts;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

/// <summary>Validates the SQL Server tests as far as possible without a database server.</summary>
[Tier.Unit]
public sealed class WithoutServerTests
{
    private static readonly Type[] Types = typeof(WithoutServerTests).Assembly.GetExportedTypes();

    private static IEnumerable<Type> Suites =>
        Types.Where(type => type.Namespace == typeof(WithoutServerTests).Namespace && !type.IsAbstract && type != typeof(WithoutServerTests));

    [Fact]
    public void Every_contract_runs_on_SQL_Server() =>
        Types.Where(type => type.Name.EndsWith("Contract", StringComparison.Ordinal) && !Suites.Any(suite => suite.IsSubclassOf(type))).ShouldBeEmpty();

    // Without the trait, CI would run the suite and count its skips as failures.
    [Fact]
    public void Every_SQL_Server_suite_has_the_Databases_trait() =>
        Suites.Where(suite => !suite.GetCustomAttributes<TraitAttribute>().Any(trait => trait is { Name: "Category", Value: "Databases" })).ShouldBeEmpty();

    [Fact]
    public void SQL_Server_test_statements_parse_without_errors()
    {
        string[] batches =
        [
            ProvidedSqlServer.GetKillSessionSql(52),
            ProvidedSqlServer.GetDropDatabaseSql("shop"),
            $"COMMIT; {new TestDatabase(Provider.SqlServer, "").BeginTransactionSql}",
            SqlServerSettings.GetConfigureSql("shop"),
            SettingsTests.ReadIsolationLevel,
            HandlerContract.SqlServerRollback,
            TableContract.SqlServerCatalog,
            RollbackTests.WinDeadlocks,
            TransactSqlTests.Procedure,
            .. TransactSqlTests.Blocks.Select(row => row.Data),
        ];

        foreach (var batch in batches)
            TransactSqlParser.Parse(batch).Batches.ShouldHaveSingleItem();
    }
}
