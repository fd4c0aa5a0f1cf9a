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
    public void AddFence_adds_the_same_tables_as_AddLockingTables(string provider) =>
        GenerateScript<Blog>(provider).ShouldBe(GenerateScript<BlogWithTables>(provider));

    [Theory]
    [MemberData(nameof(Providers))]
    public void AddFence_does_not_add_its_tables_to_the_migrations_history_model(string provider)
    {
        var script = GenerateScript<Blog>(provider, context => context.GetService<IHistoryRepository>().GetCreateScript());

        script.ShouldContain("__EFMigrationsHistory");
        script.ShouldNotContain(SqlFence.DefaultTable);
    }

    [Fact]
    public void Next_migration_creates_the_tables_of_AddFence()
    {
        var tables = GenerateScript<Blog>("SQLite", ListCreatedTables).Split(' ');

        tables.ShouldBe(["Authors", SqlFence.DefaultTable, SqlAnswerStore.DefaultTable], ignoreOrder: true);

        static string ListCreatedTables(DbContext context)
        {
            var model = context.GetService<IDesignTimeModel>().Model.GetRelationalModel();
            var operations = context.GetService<IMigrationsModelDiffer>().GetDifferences(source: null, model);
            return string.Join(' ', operations.OfType<CreateTableOperation>().Select(operation => operation.Name));
        }
    }

    [Fact]
    public void AddFence_preserves_tables_that_the_model_already_configures()
    {
        var script = GenerateScript<BlogWithOtherNames>("SQLite");

        script.ShouldContain("own_fences");
        script.ShouldNotContain(SqlFence.DefaultTable);
    }

    [Fact]
    public async Task AddFence_rejects_a_superseded_holder_and_leaves_responses_in_the_lock_provider()
    {
        await using var connection = new SqliteConnection("Data Source=:memory:");
        await connection.OpenAsync();
        await using var site = new Site();
        await site.StartAsync(
            builder => builder.AddFence<Blog>().Services.AddDbContext<Blog>(options => options.UseSqlite(connection).IgnoreManyProviders()),
            app => app.MapPost("/authors/{name}", [Locked("author")] async (string name, Blog db) =>
            {
                var isFirst = !await db.Authors.AnyAsync();

                // Simulate a pause, during which this request loses the lock and another request acquires it and writes.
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
    public async Task AddFence_removes_old_fence_rows_in_the_background()
    {
        var folder = Directory.CreateTempSubdirectory("redis-locking-ef-");
        try
        {
            var builder = Host.CreateEmptyApplicationBuilder(new());
            builder.AddFence<Blog>().Services.AddInMemoryLocking()
                .AddDbContext<Blog>(options => options.UseSqlite($"Data Source={folder}/blog.db;Pooling=false").IgnoreManyProviders());
            using var host = builder.Build();
            await using var scope = host.Services.CreateAsyncScope();
            var database = scope.ServiceProvider.GetRequiredService<Blog>().Database;
            await database.EnsureCreatedAsync();

            // Insert a fence row that was last guarded long ago.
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
    public void AddFence_enables_the_automatic_fence_and_the_cleanup_but_not_the_response_store()
    {
        DbContextFencingOptions defaults = null!;

        new ServiceCollection().AddFence<ShopDb>(options => defaults = options);

        defaults.RemoveOldRows.ShouldBeTrue();
        defaults.StoreAnswers.ShouldBeFalse();
    }

    private static string GenerateScript<TContext>(string provider, Func<DbContext, string>? generate = null)
        where TContext : DbContext
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.AddFence<TContext>().Services.AddDbContext<TContext>(options => Options[provider](options.IgnoreManyProviders()));
        using var host = builder.Build();
        using var scope = host.Services.CreateScope();
        var context = scope.ServiceProvider.GetRequiredService<TContext>();
        return generate?.Invoke(context) ?? context.Database.GenerateCreateScript();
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
