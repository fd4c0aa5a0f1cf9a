namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Ensures that every contract runs on every driver, unless it's listed here as an exception.</summary>
[Tier.Unit]
public sealed class SuiteTests
{
    [Theory]
    [InlineData(typeof(OnPostgreSql), typeof(MySqlContract))]
    [InlineData(typeof(OnMySqlConnector))]
    [InlineData(typeof(OnMySqlData))]
    [InlineData(typeof(OnSqlServer), typeof(MySqlContract), typeof(IdleLimitContract), typeof(SnapshotContract))]
    [InlineData(typeof(OnSqlite), typeof(MySqlContract), typeof(IdleLimitContract), typeof(SnapshotContract), typeof(ConcurrencyContract),
        typeof(HistoryContract), typeof(ScopeContract))]
    public void Each_driver_suite_omits_only_the_contracts_that_do_not_apply(Type suite, params Type[] omittedContracts) =>
        suite.Assembly.GetTypes()
            .Where(type => type.Name.EndsWith("Contract", StringComparison.Ordinal))
            .Except(suite.GetNestedTypes().Select(tests => tests.BaseType))
            .ShouldBe(omittedContracts, ignoreOrder: true);
}
