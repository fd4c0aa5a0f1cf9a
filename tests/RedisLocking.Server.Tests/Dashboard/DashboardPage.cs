using System.Collections.Concurrent;
using Microsoft.Playwright;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Represents the page object for the dashboard.</summary>
internal sealed class DashboardPage
{
    private readonly ConcurrentQueue<string> _errors = new();

    public DashboardPage(IPage page)
    {
        Page = page;
        page.PageError += (_, error) => _errors.Enqueue($"uncaught error: {error}");
        page.Dialog += (_, dialog) => _errors.Enqueue($"a script opened a dialog: {dialog.Message}");
        page.Console += (_, message) => OnConsoleMessage(message);
    }

    public IPage Page { get; }

    /// <summary>Gets the errors that the browser reported, including content security policy violations.</summary>
    public IReadOnlyCollection<string> Errors => _errors;

    public ILocator Heading => Page.GetByRole(AriaRole.Heading, new() { Level = 1 });

    public ILocator Locks => Page.GetByRole(AriaRole.Table, new() { Name = "Held locks" });

    /// <summary>Gets the status sentence on a lock's page.</summary>
    public ILocator State => Page.Locator(".state");

    public ILocator Holders => Page.GetByRole(AriaRole.Table, new() { Name = "Current holders" });

    public ILocator Events => Page.GetByRole(AriaRole.Table, new() { Name = "Events, newest first" }).Locator("tbody .event");

    public ILocator Search => Page.GetByRole(AriaRole.Searchbox);

    /// <summary>Returns the sort button in a column header.</summary>
    public ILocator Column(string name) => Page.GetByRole(AriaRole.Columnheader, new() { Name = name, Exact = true }).GetByRole(AriaRole.Button);

    public ILocator ErrorBanner => Page.Locator("#trouble");

    public ILocator LiveStatus => Page.Locator(".live");

    /// <summary>Gets the sentence with the time at which the page's data was read.</summary>
    public ILocator ReadTime => Page.Locator(".read-time");

    public ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    public ILocator ForceRelease => Button("Force-release…");

    public async Task OpenAsync(string address)
    {
        await Page.GotoAsync($"/{address}");
        await Assertions.Expect(Heading).ToBeVisibleAsync();
    }

    public static string GetLockAddress(string name) => $"#/lock/{Uri.EscapeDataString(name)}";

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    /// <summary>Returns a lock's row in the list.</summary>
    public ILocator Row(string name) => Locks.GetByRole(AriaRole.Row).Filter(new() { Has = Link(name) });

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    /// <summary>Waits until the page receives live updates.</summary>
    public Task WaitUntilLiveAsync() => Assertions.Expect(LiveStatus).ToHaveTextAsync("live");

    public async Task SignInAsync(string key)
    {
        await Page.GetByLabel("API key").FillAsync(key);
        await Button("Sign in").ClickAsync();
    }

    // The browser logs 4xx and 5xx responses and network failures as console errors. They're expected for API calls, but not for the page's files.
    private void OnConsoleMessage(IConsoleMessage message)
    {
        var isExpected = message.Location.Contains("/v1/", StringComparison.Ordinal)
            || message.Text.Contains("ERR_INTERNET_DISCONNECTED", StringComparison.Ordinal);
        if (message.Type == "error" && !isExpected)
            _errors.Enqueue($"{message.Text} ({message.Location})");
    }
}
