using RedisLocking.EntityFrameworkCore.SetUp;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

/// <summary>Tests the startup warnings about SQL Server settings.</summary>
[Tier.System]
public sealed class StartupWarningTests : ScriptedTest
{
    private static readonly IFencedWork Fenced = new FencedAttribute<ShopDb>();

    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 0)]
    [InlineData(false, false, 0)]
    public async Task Missing_READ_COMMITTED_SNAPSHOT_is_reported_only_with_a_fenced_handler(bool hasFencedHandler, bool hasSnapshot, int expectedWarnings)
    {
        Start();
        Endpoint.Reply("options", hasSnapshot ? TdsReply.NoRow : TdsReply.OneRow);
        if (hasFencedHandler)
            Fenced.CheckSetUp(Scope);

        await Scope.GetRequiredService<StartupChecks>().CheckTablesAsync(CancellationToken.None);

        Log.CountEvent(LogEventIds.FencedWithoutReadCommittedSnapshot).ShouldBe(expectedWarnings);
    }

    [Theory]
    [InlineData("MultipleActiveResultSets=true", 1)]
    [InlineData("multiple active result sets = Yes", 1)]
    [InlineData("MultipleActiveResultSets=False", 0)]
    [InlineData("", 0)]
    public async Task MARS_is_reported_once_for_multiple_fenced_handlers_without_connecting(string settings, int expectedWarnings)
    {
        Start(settings: settings);
        Fenced.CheckSetUp(Scope);
        Fenced.CheckSetUp(Scope);

        // The cancellation prevents the queries, because the endpoint doesn't support MARS.
        await Scope.GetRequiredService<StartupChecks>().CheckTablesAsync(new CancellationToken(canceled: true));

        Log.CountEvent(LogEventIds.FencedWithMultipleActiveResultSets).ShouldBe(expectedWarnings);
        Endpoint.ConnectionCount.ShouldBe(0);
    }

    [Fact]
    public async Task Warnings_about_SQL_Server_settings_can_be_suppressed()
    {
        Start(options => options.SuppressStartupWarnings<ShopDb>(), settings: "MultipleActiveResultSets=true");

        Fenced.CheckSetUp(Scope);
        await Scope.GetRequiredService<StartupChecks>().CheckTablesAsync(CancellationToken.None);

        Log.Lines.ShouldBeEmpty();
    }
}
