using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Applications;

/// <summary>Verifies that the response and the log don't blame the lock store if the database fails.</summary>
[Tier.Unit]
public sealed class DatabaseFailureTests
{
    [Theory]
    [InlineData("/endpoint", "its transaction lost a lock or the database failed")]
    [InlineData("/message", "a call to the database failed")]
    [InlineData("/idempotent", "a call to the database failed")]
    public async Task Response_and_log_entry_specify_the_database(string path, string logText)
    {
        // SQLite can't open a file in a folder that doesn't exist.
        var database = new TestDatabase(Provider.Sqlite, $"Data Source={Path.Combine(Path.GetTempPath(), Path.GetRandomFileName(), "shop.db")}");
        var log = new RecordedLog(LogLevel.Warning);
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseTestServer();
        builder.Services.AddSingleton<ILoggerFactory>(log).AddDbContext<ShopDb>(database.Configure);
        builder.Services.AddRedisLocks().AddInMemoryLocking().AddFence<ShopDb>(options => options.StoreAnswers = true);
        await using var app = builder.Build();
        app.MapPost("/endpoint", [Locked("order"), Fenced<ShopDb>] () => "");
        app.MapPost("/message", (IMessageLocks locks, HttpContext http) => locks.RunAsync(new Order(), http.RequestServices, _ => Task.FromResult("")));
        app.MapPost("/idempotent", [Idempotent, Locked("order"), Fenced<ShopDb>] () => "");
        await app.StartAsync();
        using var client = app.GetTestClient();
        client.DefaultRequestHeaders.Add("Idempotency-Key", Guid.NewGuid().ToString());

        using var response = await client.PostAsync(path, content: null);

        response.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        var problem = await response.Content.ReadFromJsonAsync<ProblemDetails>();
        problem!.Title.ShouldBe("The database failed");
        log.Count(logText).ShouldBe(1);
        log.Count("lock store").ShouldBe(0);
    }

    [Locked("order"), Fenced<ShopDb>]
    private sealed record Order;
}
