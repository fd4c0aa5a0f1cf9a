using System.Net;
using System.Net.Http.Headers;
using System.Text.RegularExpressions;
using RedisLocking.Server.Dashboard;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Tests how the dashboard's static files are served.</summary>
[Tier.Unit]
public sealed partial class DashboardEndpointTests : IAsyncLifetime
{
    private DashboardService _service = null!;
    private HttpClient _anonymous = null!;

    public static TheoryData<string, string> Files => new()
    {
        { "/", "text/html" },
        { "/dashboard/app.js", "text/javascript" },
        { "/dashboard/page.css", "text/css" },
        { "/dashboard/icon.svg", "image/svg+xml" },
    };

    public async ValueTask InitializeAsync()
    {
        _service = await DashboardService.StartWithKeysAsync();
        _anonymous = new HttpClient { BaseAddress = _service.Address };
    }

    public async ValueTask DisposeAsync()
    {
        _anonymous.Dispose();
        await _service.DisposeAsync();
    }

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Dashboard_file_is_served_anonymously_with_security_headers(string path, string type)
    {
        using var response = await _anonymous.GetAsync(path);

        response.StatusCode.ShouldBe(HttpStatusCode.OK);
        response.Content.Headers.ContentType!.MediaType.ShouldBe(type);
        response.Headers.CacheControl!.NoCache.ShouldBeTrue();
        string GetHeader(string name) => string.Join(", ", response.Headers.GetValues(name));
        GetHeader("Content-Security-Policy").ShouldBe(
            "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; base-uri 'none'; form-action 'none'; " +
            "frame-ancestors 'none'; require-trusted-types-for 'script'; trusted-types 'none'");
        GetHeader("X-Content-Type-Options").ShouldBe("nosniff");
        GetHeader("Referrer-Policy").ShouldBe("no-referrer");
        GetHeader("Permissions-Policy").ShouldContain("camera=()");
        GetHeader("Cross-Origin-Opener-Policy").ShouldBe("same-origin");
        GetHeader("Cross-Origin-Resource-Policy").ShouldBe("same-origin");
        response.Headers.Contains("Server").ShouldBeFalse();
    }

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Unchanged_dashboard_file_returns_304(string path, string type)
    {
        using var initial = await _anonymous.GetAsync(path);
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.IfNoneMatch.Add(initial.Headers.ETag!);
        using var unchanged = await _anonymous.SendAsync(request);
        unchanged.StatusCode.ShouldBe(HttpStatusCode.NotModified);
        unchanged.Headers.ETag.ShouldBe(initial.Headers.ETag);

        using var outdatedRequest = new HttpRequestMessage(HttpMethod.Get, path);
        outdatedRequest.Headers.IfNoneMatch.Add(new EntityTagHeaderValue("\"outdated\""));
        using var fullResponse = await _anonymous.SendAsync(outdatedRequest);
        fullResponse.StatusCode.ShouldBe(HttpStatusCode.OK);
        fullResponse.Content.Headers.ContentType!.MediaType.ShouldBe(type);
    }

    [Fact]
    public async Task HEAD_request_for_the_dashboard_returns_headers_without_a_body()
    {
        using var head = await _anonymous.SendAsync(new HttpRequestMessage(HttpMethod.Head, "/"));
        head.StatusCode.ShouldBe(HttpStatusCode.OK);
        head.Headers.ETag.ShouldNotBeNull();
        (await head.Content.ReadAsByteArrayAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("/dashboard/nothing.js")]
    [InlineData("/dashboard/index.html")]
    [InlineData("/dashboard/../appsettings.json")]
    [InlineData("/dashboard/..%2Fappsettings.json")]
    public async Task Unknown_dashboard_path_returns_404(string path) => (await _anonymous.GetAsync(path)).StatusCode.ShouldBe(HttpStatusCode.NotFound);

    [Fact]
    public async Task Dashboard_has_no_unused_or_missing_files()
    {
        var files = DashboardAsset.ReadAll().Select(asset => asset.Name).ToHashSet();
        var used = new HashSet<string> { "index.html" };
        foreach (var file in files)
        {
            var text = await _anonymous.GetStringAsync(file == "index.html" ? "/" : $"/dashboard/{file}");
            used.UnionWith(FileReferenceRegex().Matches(text).Select(match => match.Groups["file"].Value));
        }

        used.ShouldBe(files, ignoreOrder: true);
    }

    [GeneratedRegex("(from \"\\./|(src|href)=\"dashboard/)(?<file>[^\"]+)\"", RegexOptions.ExplicitCapture)]
    private static partial Regex FileReferenceRegex();
}
