namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Verifies that startup warns if the application can open separate database connections, whose writes aren't fenced.</summary>
[Tier.System, Extended]
public sealed class OtherConnectionTests
{
    [Theory]
    [InlineData("class Reports { object Open() => new Npgsql.NpgsqlConnection(); }", "NpgsqlConnection")]
    [InlineData("class Reports(Npgsql.NpgsqlConnection injected);", "NpgsqlConnection")]
    [InlineData("class Reports { object Open(IServiceProvider services) => services.GetRequiredService<Npgsql.NpgsqlConnection>(); }", "NpgsqlConnection")]
    [InlineData("class Reports { object Open(Npgsql.NpgsqlCommand command) => command.Connection!; }", "NpgsqlConnection")]
    [InlineData("class Reports { object Open(Npgsql.NpgsqlDataSource source) => source.CreateCommand(); }", "NpgsqlDataSource.CreateCommand")]
    [InlineData("class Reports { object Open(System.Data.Common.DbDataSource source) => source.OpenConnection(); }", "DbDataSource.OpenConnection")]
    public async Task Startup_warns_and_succeeds_if_the_application_can_open_a_separate_connection(string type, string connectionApi)
    {
        var log = await CreateShop(type).RunAsync();

        log.ShouldContain("RedisLocking.OtherConnections[121]");
        log.ShouldContain($"Shop uses {connectionApi},");
        log.ShouldEndWith(ApplicationRuns.RanOnce);
    }

    [Theory]
    [InlineData("class Reports { object Open(ShopDb db) { db.Database.OpenConnection(); return db.Database.GetDbConnection().CreateCommand(); } }")]
    [InlineData("class Options { object Use(DbContextOptionsBuilder options, Npgsql.NpgsqlDataSource source) => options.UseNpgsql(source); }")]
    public Task Startup_does_not_warn_about_the_connection_of_the_DbContext(string type) => CreateShop(type).ShouldBeLockedAsync();

    [Fact]
    public Task Startup_does_not_warn_if_the_connection_class_is_only_in_the_parameters_of_a_called_method() =>
        CreateShop("class Options { object Use(Npgsql.NpgsqlDataSourceBuilder source) => source.UsePhysicalConnectionInitializer(null, null); }")
            .ShouldBeLockedAsync();

    private static Application CreateShop(string type) => new(
        ".AddDbContext<ShopDb>(options => options.UseNpgsql())",
        """app.MapPost("/", [Locked("a")] () => Work.Run());""",
        "public class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options);" + type)
    {
        Directives = "using Microsoft.EntityFrameworkCore;",
        Builder = "builder.AddFence<ShopDb>(options => options.RemoveOldRows = false);",
    };
}
