using Microsoft.AspNetCore.Builder;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Migrations.Operations;
using Microsoft.Extensions.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Adoption;

[Tier.Unit]
public sealed class AddFenceTests
{
    public static TheoryData<string> Providers => [.. Options.Keys];

    private static Dictionary<string, Action<DbContextOptionsBuilder>> Options { get; } = new()
    {
        ["SQLite"] = options => options.UseSqlite(),
        ["PostgreSQL"] = options => options.UseNpgsql(),
        ["PostgreSQL with snake case"] = options => options.UseNpgsql().UseSnakeCaseNamingConvention(),
        ["SQL Server"] = options => options.UseSqlServer(),
    };

    [Theory]
    [MemberData(nameof(Providers))]
    public void It_adds_the_same_tables_as_AddLockingTables(string provider) => ScriptOf<Blog>(provider).ShouldBe(ScriptOf<BlogWithTables>(provider));

    [Theory]
    [MemberData(nameof(Providers))]
    public void The_history_of_the_migrations_does_not_get_them(string provider) =>
        ScriptOf<Blog>(provider, context => context.GetService<IHistoryRepository>().GetCreateScript()).ShouldSatisfyAllConditions(
            script => script.ShouldContain("__EFMigrationsHistory"), script => script.ShouldNotContain(SqlFence.DefaultTable));

    [Fact]
    public void The_next_migration_creates_them() => ScriptOf<Blog>("SQLite", context => string.Join(' ', context.GetService<IMigrationsModelDiffer>()
        .GetDifferences(source: null, context.GetService<IDesignTimeModel>().Model.GetRelationalModel())
        .OfType<CreateTableOperation>().Select(one => one.Name)))
        .Split(' ').ShouldBe(["Authors", SqlFence.DefaultTable, SqlAnswerStore.DefaultTable], ignoreOrder: true);

    [Fact]
    public void Tables_that_the_model_has_stay_as_they_are() =>
        ScriptOf<BlogWithOtherNames>("SQLite").ShouldSatisfyAllConditions(
            script => script.ShouldContain("own_fences"), script => script.ShouldNotContain(SqlFence.DefaultTable));

    [Fact]
    public async Task The_database_refuses_a_holder_that_was_overtaken_and_the_answers_stay_with_the_locks()
    {
        await using var connection = new SqliteConnection("Data Source=:memory:");
        await connection.OpenAsync();
        await using var site = new Site();
        await site.StartAsync(
            builder => builder.AddFence<Blog>().Services.AddDbContext<Blog>(options => options.UseSqlite(connection).AmongMany()),
            app => app.MapPost("/authors/{name}", [Locked("author")] async (string name, Blog db) =>
            {
                var isFirst = !await db.Authors.AnyAsync();
                if (name is "paused")
                {
                    site.Locks.Lose("author");
                    (await site.PostAsync("/authors/later")).ShouldBe("200 true");
                }

                db.Add(new Author { Name = name });
                await db.SaveChangesAsync();
                return isFirst;
            }));
        await using var scope = site.Services.CreateAsyncScope();
        var blog = scope.ServiceProvider.GetRequiredService<Blog>();
        await blog.Database.EnsureCreatedAsync();

        (await site.PostAsync("/authors/paused")).ShouldStartWith("503");

        (await blog.Authors.SingleAsync()).Name.ShouldBe("later");
        site.Services.GetRequiredService<IAnswerStore>().ShouldBeSameAs(site.Locks.Answers);
    }

    [Fact]
    public async Task Old_rows_are_removed()
    {
        var folder = Directory.CreateTempSubdirectory("redis-locking-ef-");
        try
        {
            var builder = Host.CreateEmptyApplicationBuilder(new());
            builder.AddFence<Blog>().Services.AddDbContext<Blog>(options => options.UseSqlite($"Data Source={folder}/blog.db;Pooling=false").AmongMany());
            using var host = builder.Build();
            await using var scope = host.Services.CreateAsyncScope();
            var database = scope.ServiceProvider.GetRequiredService<Blog>().Database;
            await database.EnsureCreatedAsync();
            await database.ExecuteSqlRawAsync($"INSERT INTO {SqlFence.DefaultTable} VALUES ('old', 1, 'id', '2020-01-01 00:00:00')");

            await host.StartAsync();

            await Eventually.BecomesTrueAsync(
                () => !database.SqlQueryRaw<long>($"SELECT token AS Value FROM {SqlFence.DefaultTable}").Any(), "the old fence is gone");
            await host.StopAsync();
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void It_does_not_pass_for_an_earlier_AddFencing()
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddFencing<Blog>();

        Should.Throw<InvalidOperationException>(() => builder.AddFence<Blog>()).Message.ShouldContain("was called before");
    }

    private static string ScriptOf<TContext>(string provider, Func<DbContext, string>? write = null)
        where TContext : DbContext
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.AddFence<TContext>().Services.AddDbContext<TContext>(options => Options[provider](options.AmongMany()));
        using var host = builder.Build();
        using var scope = host.Services.CreateScope();
        var context = scope.ServiceProvider.GetRequiredService<TContext>();
        return write?.Invoke(context) ?? context.Database.GenerateCreateScript();
    }

    private sealed class BlogWithTables(DbContextOptions options) : Blog(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables();
    }

    private sealed class BlogWithOtherNames(DbContextOptions options) : Blog(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables(fenceTable: "own_fences");
    }
}
