namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer.Scripted;

[Tier.System]
public sealed class ProvidedSqlServerTests : ScriptedTest
{
    private const int DatabaseInUse = 3702;

    [Fact]
    public async Task Server_suite_drops_only_its_databases_and_continues_after_a_failure()
    {
        var server = new ProvidedSqlServer(Endpoint.ConnectionString);
        string[] names = ["shop_1", "shop_2"];
        foreach (var name in names)
            server.Reserve(name).ShouldContain($"Initial Catalog={name}");
        Endpoint.ReplyOnce("read", TdsReply.Error(DatabaseInUse));

        var failure = await Record.ExceptionAsync(() => server.DisposeAsync().AsTask());

        failure.ShouldNotBeNull().Message.ShouldContain("shop_1");
        Endpoint.Requests.Select(request => request.Sql).ShouldBe(names.Select(ProvidedSqlServer.GetDropDatabaseSql));
    }
}
