namespace RedisLocking.Recipes.Tests.Operations;

/// <summary>Tests the statements of docs/faq.md about restoring a database backup.</summary>
public sealed class DatabaseRestoreTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task Response_in_Redis_is_replayed_after_a_restore_until_the_application_name_changes()
    {
        var app = await StartFromBackupAsync();

        (await CreditAsync(app, "lost")).IsReplay.ShouldBeTrue();
        (await GetBalanceAsync()).ShouldBe(10);

        var renamed = await StartAsync(Map, builder => builder.Services.Configure<IdempotencyOptions>(options => options.Application = "restored"));
        await CreditAsync(renamed, "lost").ShouldReturnAsync(200);
        await CreditAsync(renamed, "backed-up").ShouldReturnAsync(200);
        (await GetBalanceAsync()).ShouldBe(30);
    }

    [Fact]
    public async Task Only_the_lost_request_runs_again_after_a_restore_with_StoreAnswers()
    {
        StoresResponsesInDatabase = true;
        var app = await StartFromBackupAsync();

        (await CreditAsync(app, "backed-up")).ShouldBe(new(200, "", IsReplay: true));
        (await CreditAsync(app, "lost")).ShouldBe(new(200, ""));
        (await GetBalanceAsync()).ShouldBe(20);
    }

    [Fact]
    public async Task Fence_rejects_an_outdated_holder_after_a_restore()
    {
        await StartFromBackupAsync();
        var (other, first, save) = await PauseRequestAsync(app => app.PostAsync("/credit"), Map);

        await RevokeAsync("account:1");
        await other.PostAsync("/credit").ShouldReturnAsync(200);

        await Should.ThrowAsync<LockLostException>(save.ResumeAsync);
        await first.ShouldReturnAsync(503);
    }

    private static void Map(WebApplication app) => app.MapPost("/credit", [Idempotent, Locked("account:1")] (ShopDb db) => db.CreditAsync(1));

    private static Task<Response> CreditAsync(WebApplication app, string key) => app.PostAsync("/credit", null, ("Idempotency-Key", key));

    /// <summary>Backs up the database between two requests, and starts an instance on that backup.</summary>
    private async Task<WebApplication> StartFromBackupAsync()
    {
        var original = await StartAsync(Map);
        await CreditAsync(original, "backed-up").ShouldReturnAsync(200);
        await QueryAsync(db => db.Database.ExecuteSqlAsync($"VACUUM INTO {GetDatabasePath("backup")}"));
        await CreditAsync(original, "lost").ShouldReturnAsync(200);
        await original.StopAsync();

        DatabaseName = "backup";

        // EF Core creates a database in WAL mode, which VACUUM INTO doesn't preserve.
        var options = new DbContextOptionsBuilder().UseSqlite(GetSqliteConnectionString(DatabaseName)).Options;
        await using (var backup = new DbContext(options))
            await backup.Database.ExecuteSqlRawAsync("PRAGMA journal_mode = WAL");

        return await StartAsync(Map);
    }
}
