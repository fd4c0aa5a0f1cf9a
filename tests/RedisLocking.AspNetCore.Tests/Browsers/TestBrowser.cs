using Microsoft.Playwright;
using RedisLocking.TestSupport;

[assembly: AssemblyFixture(typeof(RedisLocking.AspNetCore.Tests.Browsers.TestBrowser))]

namespace RedisLocking.AspNetCore.Tests.Browsers;

/// <summary>The browser that the tests share. It starts on first use, and each visit uses a new profile.</summary>
public sealed class TestBrowser : IAsyncDisposable
{
    private const int TimeoutMilliseconds = 60_000;

    private readonly Lazy<Task<Chromium>> _chromium = new(Chromium.StartAsync);

    /// <summary>Opens the address and runs the callback on the page.</summary>
    public async Task VisitAsync(Uri address, Func<IPage, Task> visit)
    {
        ArgumentNullException.ThrowIfNull(address);
        ArgumentNullException.ThrowIfNull(visit);
        RunningTest.RequireTier(TestTier.System, "uses a browser");
        var chromium = await _chromium.Value;
        await using var context = await chromium.Browser.NewContextAsync();
        context.SetDefaultTimeout(TimeoutMilliseconds);
        var page = await context.NewPageAsync();
        await page.GotoAsync(address.ToString());
        await visit(page);
    }

    public async ValueTask DisposeAsync()
    {
        if (_chromium is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
        {
            var chromium = await _chromium.Value;
            await chromium.DisposeAsync();
        }
    }
}
