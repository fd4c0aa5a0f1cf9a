namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>The fence cannot see a connection that the application opens itself, so the start says that there may be one.</summary>
[Tier.System]
public sealed class OtherConnectionTests
{
    private const string Opens = """public static class Reports { public static object Connect() => new Npgsql.NpgsqlConnection("Host=127.0.0.1"); }""";

    [Theory]
    [InlineData(Opens)]
    [InlineData("public static class Reports { public static object Connect(Npgsql.NpgsqlDataSource source) => source.OpenConnection(); }")]
    [InlineData("public class Reports(Npgsql.NpgsqlConnection injected);")]
    public async Task An_application_that_can_open_a_connection_is_warned_and_starts(string type)
    {
        var log = await Shop(type).RunAsync();

        log.ShouldContain("RedisLocking.OtherConnections[121]");
        log.ShouldContain("Shop uses the class NpgsqlConnection");
        log.ShouldEndWith(ApplicationRuns.RanOnce);
    }

    [Theory]
    [InlineData("public static class Reports { public static object Connect(ShopDb db) => db.Database.GetDbConnection(); }")]
    [InlineData(Opens + "public static class Fences { public static readonly SqlFence Orders = new(); }")]
    public Task Each_remedy_ends_the_warning(string type) => Shop(type).ShouldBeLockedAsync();

    private static Application Shop(string type) => new(
        ".AddEndpointLocking().AddDbContext<ShopDb>(options => options.UseNpgsql())",
        """app.MapPost("/", [Locked("a")] () => Work.Run());""",
        "public class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options);" + type)
    {
        Head = "using Microsoft.EntityFrameworkCore;",
        Builder = "builder.AddFence<ShopDb>(options => options.RemoveOldRows = false);",
    };
}
