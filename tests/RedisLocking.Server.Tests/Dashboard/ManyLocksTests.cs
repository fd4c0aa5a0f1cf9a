using System.Net;
using Microsoft.Playwright;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard with 100,000 held locks. The tests run alone, because their CPU load would slow other browser tests.</summary>
[Tier.System]
[Collection(nameof(LoadTestGroup))]
public sealed class ManyLocksTests(DashboardBrowser browser) : DedicatedRedisTestBase
{
    private const string CreateLocksScript =
        "for i = 1, 100000 do redis.call('SET', 'many:{order:' .. i .. '}', 'v1/web-1/12/worker-' .. i % 10 .. '/aaaaaaaaaaaa/' .. i, 'PX', 3600000) end";

    // On a busy machine, reading this many locks takes longer than the default timeout of one minute.
    private const int ScanTimeoutMilliseconds = 300_000;

    private DashboardService _service = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        await Server.CliAsync("EVAL", CreateLocksScript, "0");
        _service = DisposeAfterTest(await DashboardService.StartAnonymousAsync(Server, "Redis:KeyPrefix=many"));
    }

    [Fact]
    public async Task Lock_with_the_most_waiters_is_listed_first()
    {
        await _service.AcquireAsync("payment:77", owner: "the holder");
        var waiting = Enumerable.Range(0, 50).Select(_ => KeepWaitingAsync("payment:77")).ToList();
        await browser.VisitAsync(_service, async page =>
        {
            var first = page.Locks.Locator("tbody tr").First;
            await Expect(first).ToContainTextAsync("payment:77", new() { Timeout = ScanTimeoutMilliseconds });
            await Expect(first.Locator(".waiting")).ToHaveTextAsync("50", new() { Timeout = ScanTimeoutMilliseconds });
            await Expect(page.Page.Locator(".summary"))
                .ToContainTextAsync("100,001 locks, 50 waiters. The first 100 are shown.", new() { Timeout = ScanTimeoutMilliseconds });
        });

        // Force-release the lock, so that the waiting requests complete.
        await _service.Http.DeleteAsync("/v1/locks/payment:77");
        await Task.WhenAll(waiting);
    }

    [Fact]
    public async Task Search_sorting_and_grouping_cover_all_100000_locks() => await browser.VisitAsync(_service, async page =>
    {
        var rows = page.Locks.Locator("tbody tr");
        await page.Search.PressSequentiallyAsync("99999");
        await Expect(page.Row("order:99999")).ToBeVisibleAsync(new() { Timeout = ScanTimeoutMilliseconds });
        await Expect(rows).ToHaveCountAsync(1);

        await page.Search.FillAsync("worker-7");
        await Expect(page.Page.Locator(".summary")).ToContainTextAsync("10,000 locks", new() { Timeout = ScanTimeoutMilliseconds });
        await page.Column("Lock").ClickAsync();
        await page.Column("Lock").ClickAsync(); // The second click reverses the order.
        await Expect(rows.First).ToContainTextAsync("order:99997");

        await page.Search.FillAsync("");
        await page.Page.GetByLabel("Group by prefix").CheckAsync();
        var groups = page.Page.GetByRole(AriaRole.Table, new() { Name = "Groups of held locks" }).Locator("tbody tr");

        // The text of a row joins its cells: the prefix, 100,000 locks and 0 waiters.
        await Expect(groups).ToHaveTextAsync(["order:100,0000"]);
    });

    // Reading the locks can take longer than one wait, so repeat the request. Each wait is shorter than the test client's timeout.
    private async Task KeepWaitingAsync(string name)
    {
        HttpStatusCode status;
        do
        {
            var response = await _service.Http.PostAsync($"/v1/locks/{name}", new { wait = "30s", ttl = "100ms" });
            status = response.Status;
        }
        while (status == HttpStatusCode.Conflict);
    }
}
