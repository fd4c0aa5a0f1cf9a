using System.Text.RegularExpressions;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Represents a form that one browser has loaded, with its antiforgery token and cookie.</summary>
internal sealed partial record BrowserForm(TestApp App, string Path, string Token, string Cookie)
{
    public static async Task<BrowserForm> OpenAsync(TestApp app, string path)
    {
        using var page = await app.Http.GetAsync(path);
        var html = await page.Content.ReadAsStringAsync();
        var token = TokenFieldRegex().Match(html).Groups[1].Value;
        var cookie = page.Headers.GetValues("Set-Cookie").Single().Split(';')[0];
        return new BrowserForm(app, path, token, cookie);
    }

    public async Task<HttpResponseMessage> SendAsync(string name)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Path) { Headers = { { "Cookie", Cookie }, { "Accept", "text/html" } } };
        request.Content = new FormUrlEncodedContent([new("Name", name), new("_handler", Path), new("__RequestVerificationToken", Token)]);
        return await App.Http.SendAsync(request);
    }

    [GeneratedRegex("__RequestVerificationToken\"[^>]* value=\"([^\"]+)")]
    private static partial Regex TokenFieldRegex();
}
