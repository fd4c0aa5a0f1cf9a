using System.Collections.Concurrent;
using Microsoft.Playwright;
using RedisLocking.TestSupport;
using static Microsoft.Playwright.Assertions;

namespace RedisLocking.Samples.Tests.Documents;

/// <summary>Represents the page object for a document.</summary>
internal sealed class EditorPage : IAsyncDisposable
{
    public const int TimeoutMilliseconds = 60_000;
    private const string HeartbeatUrlPattern = "**/heartbeat";

    private readonly IBrowserContext _context;
    private readonly IPage _page;
    private readonly ConcurrentQueue<int> _heartbeatStatuses = new();

    private EditorPage(IBrowserContext context, IPage page)
    {
        _context = context;
        _page = page;
        page.Response += (_, response) =>
        {
            if (response.Url.EndsWith("/heartbeat", StringComparison.Ordinal))
                _heartbeatStatuses.Enqueue(response.Status);
        };
    }

    public IPage Page => _page;

    public ILocator Draft => _page.GetByLabel("Your text");

    public ILocator Stored => _page.Locator("#stored");

    public ILocator EditorStatus => _page.GetByRole(AriaRole.Status);

    public ILocator Banner => _page.GetByRole(AriaRole.Alert);

    public ILocator KeptText => _page.Locator("#kept-text");

    public static async Task<EditorPage> OpenAsync(IBrowser browser, Uri server, string user, int document)
    {
        var context = await browser.NewContextAsync(new() { BaseURL = server.ToString() });
        context.SetDefaultTimeout(TimeoutMilliseconds);
        var page = new EditorPage(context, await context.NewPageAsync());
        await page._page.GotoAsync($"/documents/{document}");
        await page._page.GetByLabel("Your name").FillAsync(user);
        await page.ClickAsync("Sign in");
        await Expect(page.FindButton("Sign out")).ToBeVisibleAsync();
        await Expect(page.FindButton("Edit")).ToBeVisibleAsync();
        return page;
    }

    /// <summary>Opens the list of documents in another tab, which shares the cookie.</summary>
    public async Task<IPage> OpenListTabAsync()
    {
        var tab = await _context.NewPageAsync();
        await tab.GotoAsync("/");
        return tab;
    }

    /// <summary>Runs an action that opens a dialog, responds to the dialog, and returns its type.</summary>
    public async Task<string> RespondToDialogAsync(Func<Task> action, bool accept)
    {
        var opened = new TaskCompletionSource<IDialog>(TaskCreationOptions.RunContinuationsAsynchronously);
        _page.Dialog += OnDialog;
        var running = action();
        var dialog = await opened.Task.WithTestTimeout();
        _page.Dialog -= OnDialog;
        await (accept ? dialog.AcceptAsync() : dialog.DismissAsync());
        await running;
        return dialog.Type;

        void OnDialog(object? sender, IDialog shown) => opened.TrySetResult(shown);
    }

    /// <summary>Passes each further save request to a handler.</summary>
    public Task InterceptSavesAsync(Func<IRoute, Task> handler) =>
        _page.RouteAsync("**/api/documents/*", route => route.Request.Method == "PUT" ? handler(route) : route.FallbackAsync());

    /// <summary>Delays all saves until the returned source is completed.</summary>
    public async Task<TaskCompletionSource> DelaySavesAsync()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await InterceptSavesAsync(async route =>
        {
            await gate.Task;
            await route.ContinueAsync();
        });
        return gate;
    }

    /// <summary>Clicks a button that closes the editor, and waits until the document is released.</summary>
    public async Task CloseAsync(string button)
    {
        var response = await _page.RunAndWaitForResponseAsync(() => ClickAsync(button), "**/cancel");
        response.Status.ShouldBe(204);
    }

    public ILocator FindButton(string name) => _page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public Task ClickAsync(string button) => FindButton(button).ClickAsync();

    public async Task EditAsync()
    {
        await ClickAsync("Edit");
        await Expect(Draft).ToBeFocusedAsync();
    }

    /// <summary>Clicks Save and returns the status code of the response.</summary>
    public async Task<int> SaveAsync()
    {
        var response = await _page.RunAndWaitForResponseAsync(() => ClickAsync("Save"), response => response.Request.Method == "PUT");
        return response.Status;
    }

    public async Task WaitForHeartbeatsAsync(int count)
    {
        // The page stops sending heartbeats after a 410, which might have arrived before this call.
        var before = _heartbeatStatuses.Count;
        await Eventually.BecomesTrueAsync(
            () => _heartbeatStatuses.Count >= before + count || _heartbeatStatuses.Contains(410), "the heartbeats have completed", TestTimeouts.LongOperation);
        _heartbeatStatuses.ShouldNotContain(410);
        _heartbeatStatuses.Skip(before).ShouldAllBe(status => status == 204);
    }

    /// <summary>Routes the page's further requests to another instance, as a load balancer might.</summary>
    public Task RouteToAsync(ApiProcess server) => _page.RouteAsync("**/api/**", route =>
    {
        var pathAndQuery = new Uri(route.Request.Url).PathAndQuery;
        var target = new Uri(server.Http.BaseAddress!, pathAndQuery);
        return route.ContinueAsync(new() { Url = target.ToString() });
    });

    /// <summary>Blocks all further heartbeats, which simulates a computer that sleeps.</summary>
    public Task StopHeartbeatsAsync() => _page.RouteAsync(HeartbeatUrlPattern, route => route.AbortAsync());

    public ValueTask DisposeAsync() => _context.DisposeAsync();
}
