using System.Net.Http.Headers;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Starts applications with idempotent endpoints, and sends requests with idempotency keys.</summary>
internal static class IdempotentApp
{
    public const string Header = "Idempotency-Key";

    /// <summary>Starts an application that calls <c>AddRedisLocks</c>.</summary>
    public static Task<TestApp> StartAsync(
        Action<WebApplication> map, Action<IdempotencyOptions>? idempotency = null, Action<IServiceCollection>? services = null, bool onKestrel = false) =>
        TestApp.StartBareAsync(
            map,
            collection =>
            {
                collection.AddRedisLocksWithTestProvider(idempotency: idempotency);
                services?.Invoke(collection);
            },
            onKestrel);

    /// <summary>Sends a POST request with each key as a separate header value.</summary>
    public static Task<HttpResponseMessage> PostAsync(
        this HttpClient http, string path, string[] keys, string body = "{}", CancellationToken cancellationToken = default)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Content = new StringContent(body, Encoding.UTF8, MediaTypeHeaderValue.Parse("application/json")),
            Version = http.DefaultRequestVersion,
            VersionPolicy = http.DefaultVersionPolicy,
        };
        foreach (var key in keys)
            request.Headers.TryAddWithoutValidation(Header, key).ShouldBeTrue();
        return http.SendAsync(request, cancellationToken);
    }

    /// <summary>Sends a POST with the key "a" and these headers, each written as "name: value".</summary>
    public static Task<HttpResponseMessage> PostWithKeyAsync(this HttpClient http, string path, HttpContent? content, params string[] headers)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, path) { Content = content, Headers = { { Header, "a" } } };
        foreach (var header in headers.Select(header => header.Split(": ")))
            request.Headers.Add(header[0], header[1]);
        return http.SendAsync(request);
    }

    public static async Task<int> GetStatusAsync(this Task<HttpResponseMessage> pendingResponse)
    {
        using var response = await pendingResponse;
        return (int)response.StatusCode;
    }

    public static bool IsReplay(this HttpResponseMessage response) =>
        response.Headers.TryGetValues("Idempotent-Replayed", out var values) && values.Single() == "true";

    public static async Task<string> ReadTextAsync(this Task<HttpResponseMessage> pendingResponse)
    {
        using var response = await pendingResponse;
        response.IsSuccessStatusCode.ShouldBeTrue(response.ToString());
        return await response.Content.ReadAsStringAsync();
    }
}
