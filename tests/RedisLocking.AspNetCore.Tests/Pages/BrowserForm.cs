using System.Text.RegularExpressions;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Pages;

/// <summary>Represents a form that one browser has loaded, with its antiforgery token and cookie.</summary>
internal sealed partial record BrowserForm(TestApp App, string Path, string Token, string Cookie)
{
    public static async Task<BrowserForm> OpenAsync(TestApp app, string path)
    {
        using var page = await app.Http.GetAsync(path);
        var token = TokenField().Match(await page.Content.ReadAsStringAsync()).Groups[1].Value;
        return new BrowserForm(app, path, token, page.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
    }

    public async Task<HttpResponseMessage> SendAsync(string name)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, Path) { Headers = { { "Cookie", Cookie }, { "Accept", "text/html" } } };
        request.Content = new FormUrlEncodedContent([new("Name", name), new("_handler", Path), new("__RequestVerificationToken", Token)]);
        return await App.Http.SendAsync(request);
    }

    [GeneratedRegex("__RequestVerificationToken\"[^>]* value=\"([^\"]+)")]
    private static partial Regex TokenField();
}
