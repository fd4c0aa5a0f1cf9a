namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>The fence cannot see a connection that the application opens itself, so the start says that there may be one.</summary>
[Tier.System]
public sealed class OtherConnectionTests
{
    [Theory]
    [InlineData("class Reports { object Open() => new Npgsql.NpgsqlConnection(); }", "NpgsqlConnection")]
    [InlineData("class Reports(Npgsql.NpgsqlConnection injected);", "NpgsqlConnection")]
    [InlineData("class Reports { object Open(Npgsql.NpgsqlDataSource source) => source.CreateCommand(); }", "NpgsqlDataSource.CreateCommand")]
    [InlineData("class Reports { object Open(System.Data.Common.DbDataSource source) => source.OpenConnection(); }", "DbDataSource.OpenConnection")]
    public async Task An_application_that_can_open_a_connection_is_warned_and_starts(string type, string opener)
    {
        var log = await Shop(type).RunAsync();

        log.ShouldContain("RedisLocking.OtherConnections[121]");
        log.ShouldContain($"Shop uses {opener},");
        log.ShouldEndWith(ApplicationRuns.RanOnce);
    }

    [Theory]
    [InlineData("class Reports { object Open(ShopDb db) { db.Database.OpenConnection(); return db.Database.GetDbConnection().CreateCommand(); } }")]
    [InlineData("class Options { object Use(DbContextOptionsBuilder options, Npgsql.NpgsqlDataSource source) => options.UseNpgsql(source); }")]
    public Task The_connection_of_the_context_is_no_reason_to_warn(string type) => Shop(type).ShouldBeLockedAsync();

    private static Application Shop(string type) => new(
        ".AddEndpointLocking().AddDbContext<ShopDb>(options => options.UseNpgsql())",
        """app.MapPost("/", [Locked("a")] () => Work.Run());""",
        "public class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options);" + type)
    {
        Head = "using Microsoft.EntityFrameworkCore;",
        Builder = "builder.AddFence<ShopDb>(options => options.RemoveOldRows = false);",
    };
}
