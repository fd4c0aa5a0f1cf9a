using Microsoft.Playwright;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>
/// Checks the screenshots in docs/images. To regenerate them, run
/// <c>UPDATE_SCREENSHOTS=1 dotnet test tests/RedisLocking.Server.Tests --filter DashboardScreenshotTests</c>,
/// and review them before you commit.
/// </summary>
[Tier.System]
public sealed class DashboardScreenshotTests(DashboardBrowser browser, RedisServerFixture redis)
{
    private const string UpdateVariable = "UPDATE_SCREENSHOTS";
    private const int MaxBytes = 150 * 1024;

    // The header needs this width to fit on one line. The screenshot extends beyond the height to include the whole page.
    private static readonly ViewportSize Viewport = new() { Width = 1320, Height = 640 };

    [Theory]
    [InlineData("dashboard-light.png", "")]
    [InlineData("dashboard-lock.png", "#/lock/nightly-report")]
    public async Task Dashboard_screenshots_exist_and_are_used_in_the_docs(string file, string address)
    {
        var path = Path.Combine(RepositoryRoot.Path, "docs", "images", file);
        if (Environment.GetEnvironmentVariable(UpdateVariable) == "1")
            await CaptureAsync(path, address);

        File.Exists(path).ShouldBeTrue($"{path} is missing. To create it, run this test with {UpdateVariable}=1.");
        new FileInfo(path).Length.ShouldBeLessThan(MaxBytes);
        RepositoryRoot.Read("docs/service/lock-service.md").ShouldContain($"(../images/{file})");
    }

    private async Task CaptureAsync(string path, string address)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var prefix = $"{Guid.NewGuid():N}";
        await using var service = await DashboardService.StartWithKeysAsync(redis.Server, prefix);
        await using var application = await DashboardService.StartWithKeysAsync(redis.Server, prefix);
        await using var scene = await DashboardScene.CreateAsync(service, application.Locks);
        await browser.VisitAsync(service, async page =>
        {
            await DashboardScene.RewriteResponsesAsync(page.Page);
            await page.SignInAsync(DashboardService.AdminKey);
            await page.WaitUntilLiveAsync();
            await Expect(page.Page.GetByRole(AriaRole.Cell).First).ToBeVisibleAsync();
            await page.Page.Mouse.MoveAsync(0, 0);
            await page.Heading.ClickAsync(); // Removes hover and focus styles from the controls.
            await page.Page.ScreenshotAsync(new() { Path = path, FullPage = true });
        }, address, new() { ColorScheme = ColorScheme.Light, ViewportSize = Viewport });
    }
}
