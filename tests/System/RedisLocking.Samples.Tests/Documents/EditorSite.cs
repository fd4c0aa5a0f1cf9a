using System.Reflection;
using DocumentEditor.Editing;
using Microsoft.Playwright;
using RedisLocking.TestSupport;

namespace RedisLocking.Samples.Tests.Documents;

/// <summary>Provides a browser and two editor processes that share Redis and PostgreSQL.</summary>
public sealed class EditorSite(RedisServerFixture redis, PostgresServerFixture postgres) : IAsyncLifetime
{
    private static readonly string ContentRoot = typeof(EditorSite).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
        .Single(metadata => metadata.Key == "DocumentEditor").Value!;

    private IPlaywright _playwright = null!;
    private IBrowser _browser = null!;

    internal DocumentsDatabase Database { get; private set; } = null!;

    internal ApiProcess A { get; private set; } = null!;

    internal ApiProcess B { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Database = await DocumentsDatabase.CreateAsync(postgres.Server);
        var settings = new Dictionary<string, string>
        {
            ["ConnectionStrings:Redis"] = redis.Server.ConnectionString,
            ["ConnectionStrings:Documents"] = Database.ConnectionString,
            ["KeySpace"] = $"editor-{Guid.NewGuid():N}",
            ["Editor:Ttl"] = "00:00:09", // The page sends a heartbeat every three seconds.
            ["Editor:Administrators:0"] = "root",
            ["contentRoot"] = ContentRoot,
        };
        A = await ApiProcess.StartAsync<EditorOptions>(settings);
        B = await ApiProcess.StartAsync<EditorOptions>(settings);
        _playwright = await Playwright.CreateAsync();
        _browser = await Chromium.LaunchAsync(_playwright);
        Assertions.SetDefaultExpectTimeout(EditorPage.TimeoutMilliseconds);
    }

    public async ValueTask DisposeAsync()
    {
        if (_browser is not null)
            await _browser.DisposeAsync();
        _playwright?.Dispose();
        if (A is not null)
            await A.DisposeAsync();
        if (B is not null)
            await B.DisposeAsync();
        if (Database is not null)
            await Database.DisposeAsync();
    }

    /// <summary>Opens a document in a new browser context, signed in as the user at the specified instance.</summary>
    internal Task<EditorPage> OpenAsync(ApiProcess server, string user, int document) =>
        EditorPage.OpenAsync(_browser, server.Http.BaseAddress!, user, document);
}
