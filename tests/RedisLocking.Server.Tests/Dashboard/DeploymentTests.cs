using System.Collections.Concurrent;
using Microsoft.Playwright;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.Server.Tests.Jobs;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests the dashboard with a Redis Cluster and under a base path.</summary>
[Tier.System]
public sealed class DeploymentTests(DashboardBrowser browser)
{
    private const string BasePath = "/tools/locks";

    // The three primaries of a new Cluster each store one of these locks.
    private static readonly string[] Names = ["a", "b", "c"];

    [Fact]
    public async Task Every_page_works_with_a_Cluster_under_a_base_path()
    {
        await using var cluster = await StartClusterAsync();
        await using var service = await DashboardService.StartAnonymousAsync(cluster, $"Service:PathBase={BasePath}");
        foreach (var name in Names)
            await service.AcquireAsync(name, owner: "job-7");
        await service.CauseConflictAsync("b");
        await FailedJob.CreateAsync(service.Locks, "export");
        await browser.VisitAsync(service, async page =>
        {
            // The service also responds outside its base path, whereas a proxy wouldn't.
            var paths = new ConcurrentQueue<string>();
            page.Page.Request += (_, request) => paths.Enqueue(new Uri(request.Url).AbsolutePath);
            await page.Page.ReloadAsync();
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(Names);
            await page.WaitUntilLiveAsync();

            await page.Link("Contention").ClickAsync();
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(["b"]);
            await page.Link("b").ClickAsync();
            await page.ForceRelease.ClickAsync();
            await page.Button("Force-release").ClickAsync();
            await Expect(page.State).ToHaveTextAsync("Not held; no waiters.");

            await page.Link("Waits").ClickAsync();
            await using (new WaitingCaller(service.Locks, "customer:7", "c"))
                await Expect(page.Page.Locator("tbody tr > *")).ToContainTextAsync(["checkout", "customer:7", "c", "job-7"]);

            await page.Link("Jobs").ClickAsync();
            await page.Button("Retry export").ClickAsync();
            await Expect(page.Page.Locator("tbody .event")).ToHaveTextAsync("retry requested");
            paths.ShouldAllBe(path => path.StartsWith($"{BasePath}/", StringComparison.Ordinal));
        }, "tools/locks/");
    }

    [Fact]
    public async Task Base_path_without_a_trailing_slash_opens_the_requested_page()
    {
        await using var service = await DashboardService.StartWithKeysAsync($"Service:PathBase={BasePath}");
        await browser.VisitAsync(service, async page =>
        {
            await page.SignInAsync(DashboardService.ReadKey);

            await Expect(page.Heading).ToHaveTextAsync("Contention");
            await Expect(page.Page).ToHaveURLAsync(new Uri(service.Address, $"{BasePath}/#/contention").ToString());
        }, "tools/locks#/contention");
    }

    [Fact]
    public async Task Locks_of_an_unavailable_Cluster_node_are_not_shown_as_released()
    {
        await using var cluster = await StartClusterAsync();
        await using var service = await DashboardService.StartWithEndlessCooldownAsync(cluster.ConnectionString, TestService.ShortDeadline);
        foreach (var name in Names)
            await service.AcquireAsync(name);
        var primary = await cluster.GetPrimaryAsync(await cluster.GetSlotAsync("b"));
        await browser.VisitAsync(service, async page =>
        {
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(Names);
            await page.WaitUntilLiveAsync();

            await primary.KillAsync();

            await Expect(page.ErrorBanner).ToContainTextAsync("The service cannot read the locks");
            await Expect(page.LiveStatus).ToHaveTextAsync("not live");
            await Expect(page.Page.GetByRole(AriaRole.Rowheader)).ToHaveTextAsync(Names);
        });
    }

    // The long node timeout lets the other nodes continue to serve their slots while one is down.
    private static Task<RedisCluster> StartClusterAsync() => RedisCluster.StartAsync(primaries: 3, withReplicas: false, nodeTimeout: TimeSpan.FromMinutes(10));
}
