using System.Text.RegularExpressions;
using Microsoft.Playwright;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard between two scans of a large Redis database, while the service responds from its last scan.</summary>
[Tier.System]
public sealed partial class ScanCooldownTests(DashboardBrowser browser) : DedicatedRedisTestBase
{
    private DashboardService _service = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _service = DisposeAfterTest(await DashboardService.StartWithEndlessCooldownAsync(Server.ConnectionString));
        await _service.AcquireAsync("hot");
    }

    [Theory]
    [InlineData("#/")]
    [InlineData("#/?search=missing")]
    [InlineData("#/lock/hot")]
    [InlineData("#/contention")]
    [InlineData("#/waits")]
    [InlineData("#/jobs")]
    public async Task Page_reports_an_outage_with_the_time_of_its_data_and_recovers(string address) => await browser.VisitAsync(_service, async page =>
    {
        // The Jobs page scans in the browser, which then pauses for ten times as long as the scan took.
        await page.Page.RouteAsync("**/v1/jobs?*", async route =>
        {
            await Task.Delay(TimeSpan.FromSeconds(3));
            await route.ContinueAsync();
        });
        await page.Page.GotoAsync($"/{address}");
        await page.Page.ReloadAsync();
        await Expect(page.ReadTime).ToContainTextAsync("Read at");
        await page.WaitUntilLiveAsync();

        await Server.KillAsync();
        var outageStart = await page.Page.EvaluateAsync<double>("() => Date.now()");

        await Expect(page.ErrorBanner).ToContainTextAsync("The data is out of date.");
        await Expect(page.LiveStatus).ToHaveTextAsync("not live");
        await Expect(page.ReadTime).ToContainTextAsync(" ago.");
        var readAt = ReadTimeWithAge().Match(await page.ReadTime.InnerTextAsync()).Groups["time"].Value;
        await Expect(page.ErrorBanner).ToContainTextAsync($"It was read at {readAt}.");

        // Only the page of one lock reads without a scan, and the reply to its last read can reach the browser after the outage has started.
        if (address != "#/lock/hot")
            (await page.ReadTime.EvaluateAsync<double>("element => Number(element.dataset.readAt)")).ShouldBeLessThan(outageStart);

        await Server.RestartAsync();
        await Expect(page.ErrorBanner).ToBeHiddenAsync();
        await page.WaitUntilLiveAsync();
    });

    [Fact]
    public async Task Contention_page_shows_the_age_of_a_scan_that_has_missed_new_waiters() => await browser.VisitAsync(_service, async page =>
    {
        await Expect(page.ReadTime).ToContainTextAsync("Read at");
        var scanTime = await GetWaitersReadAtAsync();

        await using var waiter = await _service.StartWaitingAsync("hot", "waiter", expectedWaiters: 1);

        await Expect(page.ReadTime).ToContainTextAsync(" ago.");
        await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveCountAsync(0);
        (await GetWaitersReadAtAsync()).ShouldBe(scanTime);
    }, "#/contention");

    [Fact]
    public async Task Delayed_response_does_not_make_a_scan_seem_newer() => await browser.VisitAsync(_service, async page =>
    {
        await page.WaitUntilLiveAsync();
        await page.Page.RouteAsync("**/v1/contention", async route =>
        {
            var response = await route.FetchAsync();
            Dictionary<string, string> headers = new(response.Headers) { ["date"] = $"{DateTimeOffset.UtcNow.AddHours(-1):R}" };
            await route.FulfillAsync(new() { Response = response, Headers = headers });
        });

        await page.Page.GotoAsync("/#/contention");

        await Expect(page.Page.Locator("#heading")).ToHaveTextAsync("Contention");
        await Expect(page.ReadTime).ToContainTextAsync("Read at");
        var secondsAhead = await page.ReadTime.EvaluateAsync<double>("element => (element.dataset.readAt - Date.now()) / 1000");
        secondsAhead.ShouldBeLessThan(600);
    });

    [Fact]
    public async Task Waiter_total_agrees_with_the_rows_before_the_next_scan() => await browser.VisitAsync(_service, async page =>
    {
        await Expect(page.ReadTime).ToContainTextAsync("Read at");

        await using var first = await _service.StartWaitingAsync("hot", "first", expectedWaiters: 1);
        await using var second = await _service.StartWaitingAsync("hot", "second", expectedWaiters: 2);

        await Expect(page.Row("hot").Locator(".waiting")).ToHaveTextAsync("2");
        (await page.Page.Locator(".summary").InnerTextAsync()).ShouldStartWith("1 lock, 2 waiters.");
    });

    [GeneratedRegex(@"^Read at (?<time>.+), [0-9ms ]+ ago\.$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex ReadTimeWithAge();

    private async Task<string> GetWaitersReadAtAsync() => (await _service.Http.GetAsync("/v1/contention"))["waitersReadAt"];
}
