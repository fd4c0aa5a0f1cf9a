using Microsoft.Playwright;

namespace RedisLocking.TestSupport;

/// <summary>
/// Runs the locally installed Chromium instead of downloading Playwright's build. Only the projects that use Playwright compile this file, because
/// its driver would add hundreds of megabytes to the output of every test project.
/// </summary>
internal sealed class Chromium(IPlaywright playwright, IBrowser browser) : IAsyncDisposable
{
    // The headless shell is preferred, because the full browser uses much more CPU time for each new profile.
    private static readonly string[] Names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];

    public IBrowser Browser => browser;

    public static async Task<Chromium> StartAsync()
    {
        var playwright = await Playwright.CreateAsync();
        var browser = await LaunchAsync(playwright);
        return new(playwright, browser);
    }

    public async ValueTask DisposeAsync()
    {
        await browser.DisposeAsync();
        playwright.Dispose();
    }

    public static Task<IBrowser> LaunchAsync(IPlaywright playwright) => playwright.Chromium.LaunchAsync(new()
    {
        ExecutablePath = FindExecutable(),

        // The Chromium sandbox doesn't start as root.
        Args = Environment.IsPrivilegedProcess ? ["--no-sandbox", "--disable-dev-shm-usage"] : ["--disable-dev-shm-usage"],
        Timeout = 120_000,
    });

    private static string FindExecutable()
    {
        var folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        var candidates = Names.SelectMany(name => folders.Select(folder => Path.Combine(folder, name)));
        return candidates.FirstOrDefault(File.Exists)
            ?? throw new InvalidOperationException(
                "Pages are tested in a real browser, and neither chromium nor google-chrome was found in PATH. Install it: " +
                "'apt-get install chromium-headless-shell' on Debian; or run 'tests/run.sh install'.");
    }
}
