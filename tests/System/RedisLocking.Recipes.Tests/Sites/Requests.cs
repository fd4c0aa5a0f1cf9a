namespace RedisLocking.Recipes.Tests.Sites;

/// <summary>Sends HTTP requests to an application instance.</summary>
internal static class Requests
{
    public static HttpClient CreateClient(this WebApplication app, params (string Name, string Value)[] headers)
    {
        var handler = new SocketsHttpHandler { AllowAutoRedirect = false, UseCookies = false, UseProxy = false };
        var http = new HttpClient(handler) { BaseAddress = new Uri(app.Urls.Single()) };
        foreach (var (name, value) in headers)
            http.DefaultRequestHeaders.Add(name, value);
        return http;
    }

    public static async Task<Response> PostAsync(this WebApplication app, string path, HttpContent? content = null, params (string, string)[] headers)
    {
        using var http = app.CreateClient(headers);
        using var response = await http.PostAsync(path, content);
        return new Response((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers.Contains("Idempotent-Replayed"));
    }

    public static async Task ShouldReturnAsync(this Task<Response> pendingResponse, int status)
    {
        var response = await pendingResponse;
        response.Status.ShouldBe(status, response.Body);
    }
}

public sealed record Response(int Status, string Body, bool IsReplay = false);

/// <summary>Represents a request that is paused before its save, and another instance of the same application.</summary>
public sealed record PausedRequest(WebApplication Other, Task<Response> Response, PausedWrite Save);
