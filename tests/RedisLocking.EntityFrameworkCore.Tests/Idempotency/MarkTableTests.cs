using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>Tests the format, the cleanup and the startup check of the marks. It uses Kestrel, because a test server disables the last two.</summary>
[Tier.System]
public sealed class MarkTableTests(Databases databases) : IAsyncLifetime
{
    private readonly RecordedLog _log = new(LogLevel.Warning);
    private TestDatabase _database = null!;
    private ShopDb _db = null!;

    public async ValueTask InitializeAsync()
    {
        _database = await databases.NewAsync(Provider.PostgreSql);
        _db = _database.NewShop();
        await _db.Database.EnsureCreatedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _db.DisposeAsync();
        _log.Dispose();
    }

    [Fact]
    public async Task Mark_has_a_versioned_name_and_no_response_and_is_removed_after_KeepFor()
    {
        await using (var app = await StartAsync(new IdempotencyPolicy { KeepFor = TimeSpan.FromHours(2) }))
            (await PostAsync(app)).ShouldBe(HttpStatusCode.OK);

        var names = await _db.Database.SqlQuery<string>(
            $"SELECT name FROM idempotent_answers WHERE answer IS NULL AND ends_at - now() BETWEEN interval '1 hour' AND interval '2 hours'").ToListAsync();
        names.ShouldHaveSingleItem().ShouldMatch("^idempotency:[^:]+:mark-v1:0$");

        await _db.Database.ExecuteSqlAsync($"UPDATE idempotent_answers SET ends_at = ends_at - interval '2 hours'");
        await using var restarted = await StartAsync(new IdempotencyPolicy());
        await Eventually.BecomesTrueAsync(
            async () => await TestDatabase.ExecuteScalarAsync(_db, "SELECT count(*) FROM idempotent_answers") is 0L, "the mark is removed");
    }

    [Theory]
    [InlineData("DROP TABLE idempotent_answers")]
    [InlineData("REVOKE INSERT ON idempotent_answers FROM PUBLIC")]
    public async Task Unusable_table_is_reported_at_startup_and_a_request_stores_nothing(string damage)
    {
        var role = $"shop_{Guid.NewGuid():N}";
        await TestDatabase.ExecuteScalarAsync(_db, $"CREATE ROLE {role} LOGIN; GRANT ALL ON ALL TABLES IN SCHEMA public TO PUBLIC; {damage}");
        _database = _database with { ConnectionString = new NpgsqlConnectionStringBuilder(_database.ConnectionString) { Username = role }.ConnectionString };
        await using var app = await StartAsync(new IdempotencyPolicy());

        await Eventually.BecomesTrueAsync(() => _log.CountEvent(LogEventIds.MissingFenceTable) == 1, "the warning is logged");
        _log.Collector.GetSnapshot().Single(entry => entry.Id.Id == LogEventIds.MissingFenceTable).Message.ShouldContain("idempotent_answers.sql");
        (await PostAsync(app)).ShouldBe(HttpStatusCode.InternalServerError);
        _log.Collector.GetSnapshot().ShouldContain(entry => entry.Exception != null && entry.Exception.Message.Contains("idempotent_answers.sql"));
        (await _db.Products.CountAsync()).ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Application_whose_endpoints_store_no_marks_does_not_need_the_table(bool isResumable)
    {
        await _db.Database.ExecuteSqlAsync($"DROP TABLE idempotent_answers");
        await using var app = await StartAsync(isResumable ? new IdempotencyPolicy { Resumable = true } : null);

        (await PostAsync(app)).ShouldBe(HttpStatusCode.OK);
        await app.Services.GetRequiredService<EntityFrameworkCore.SetUp.StartupChecks>().CheckTablesAsync(CancellationToken.None);
        _log.CountEvent(LogEventIds.MissingFenceTable).ShouldBe(0);
    }

    private static async Task<HttpStatusCode> PostAsync(WebApplication app)
    {
        using var handler = new SocketsHttpHandler { UseProxy = false };
        using var client = new HttpClient(handler);
        client.DefaultRequestHeaders.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        using var response = await client.PostAsync(new Uri(app.Urls.Single()), content: null);
        return response.StatusCode;
    }

    private async Task<WebApplication> StartAsync(IdempotencyPolicy? policy)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<ILoggerFactory>(_log).AddDbContext<ShopDb>(_database.Configure);
        builder.Services.AddRedisLocks().AddInMemoryLocking().AddFence<ShopDb>();
        var app = builder.Build();
        var endpoint = app.MapPost("/", (ShopDb db) => db.Add(new Product { Id = 1 }).Context.SaveChangesAsync());
        if (policy is not null)
            endpoint.RequireIdempotency(policy);
        await app.StartAsync();
        return app;
    }
}
