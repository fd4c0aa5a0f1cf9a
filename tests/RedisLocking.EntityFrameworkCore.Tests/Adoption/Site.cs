using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Adoption;

/// <summary>Hosts an application with <c>AddRedisLocks</c> on a test server, without a Redis connection string.</summary>
internal sealed class Site : IAsyncDisposable
{
    private WebApplication? _app;

    public TestLocks Locks { get; } = new();

    public RecordedLog Log { get; } = new(LogLevel.Information);

    public string Environment { get; init; } = Environments.Production;

    public bool HasTestLocks { get; init; } = true;

    public IServiceProvider Services => _app!.Services;

    public HttpClient Client => field ??= _app!.GetTestClient();

    public async Task StartAsync(Action<WebApplicationBuilder> configureBuilder, Action<WebApplication> configureApp)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = Environment });
        builder.WebHost.UseTestServer();
        builder.Services.AddRouting().AddSingleton<ILoggerFactory>(Log);
        configureBuilder(builder);
        builder.AddRedisLocks();
        if (HasTestLocks)
            builder.Services.AddTestLocking(Locks);

        _app = builder.Build();
        configureApp(_app);
        await _app.StartAsync();
    }

    /// <summary>Sends a POST request, and returns its status code and body as one string.</summary>
    public async Task<string> PostAsync(string route, object? body = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, route) { Content = body as HttpContent ?? JsonContent.Create(body) };
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        using var response = await Client.SendAsync(request);
        var responseBody = await response.Content.ReadAsStringAsync();
        return $"{(int)response.StatusCode} {responseBody}".Trim();
    }

    public async ValueTask DisposeAsync()
    {
        if (_app is not null)
            await _app.DisposeAsync();
        await Locks.DisposeAsync();
        Log.Dispose();
    }
}
