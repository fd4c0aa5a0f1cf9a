using Microsoft.Playwright;
using RedisLocking.TestSupport;

[assembly: AssemblyFixture(typeof(RedisLocking.Server.Tests.Dashboard.DashboardBrowser))]

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Provides the browser that all dashboard tests share. It starts on first use, and each visit has a new browser context.</summary>
public sealed class DashboardBrowser : IAsyncDisposable
{
    private const int TimeoutMilliseconds = 60_000;

    private readonly Lazy<Task<Chromium>> _chromium = new(Chromium.StartAsync);

    /// <summary>Opens the dashboard, runs an action, and then asserts that the page reported no errors.</summary>
    internal async Task VisitAsync(DashboardService service, Func<DashboardPage, Task> visit, string address = "", BrowserNewContextOptions? options = null)
    {
        RunningTest.RequireTier(TestTier.System, "uses a browser");
        Assertions.SetDefaultExpectTimeout(TimeoutMilliseconds);
        options ??= new();
        options.BaseURL = service.Address.ToString();
        options.ReducedMotion ??= ReducedMotion.Reduce;
        var chromium = await _chromium.Value;
        await using var context = await chromium.Browser.NewContextAsync(options);
        context.SetDefaultTimeout(TimeoutMilliseconds);
        var page = new DashboardPage(await context.NewPageAsync());
        await page.OpenAsync(address);
        await visit(page);
        page.Errors.ShouldBeEmpty();
    }

    public async ValueTask DisposeAsync()
    {
        if (_chromium is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await (await _chromium.Value).DisposeAsync();
    }
}
