using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.Matrix.Tests.Shapes;

/// <summary>Runs handlers that the generator can't express on Kestrel, with or without RedisLocking.</summary>
internal sealed class ShapeApplication(WebApplication app, FakeLockProvider locks, RecordedLogs logs) : IAsyncDisposable
{
    public HttpClient Http { get; } = new() { BaseAddress = new Uri(app.Urls.Single()) };

    public FakeLockProvider Locks => locks;

    /// <summary>Gets the warnings and errors of the library and MVC. Kestrel is excluded, because it warns if the machine is slow.</summary>
    public IEnumerable<string> Warnings =>
        from line in logs.Lines
        where line.Level >= LogLevel.Warning
        where line.Category.StartsWith("RedisLocking", StringComparison.Ordinal) || line.Category.Contains("Mvc", StringComparison.Ordinal)
        select line.Text;

    public static async Task<ShapeApplication> StartAsync<TController>(bool usesLocking, Action<WebApplication>? map = null)
    {
        var locks = new FakeLockProvider { AcquiresAsynchronously = true };
        var logs = new RecordedLogs();
        var builder = WebApplication.CreateEmptyBuilder(new() { EnvironmentName = "Production" });
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.AddProvider(logs);
        OneController.Add<TController>(builder.Services);
        if (usesLocking)
            builder.AddRedisLocks().Services.AddInMemoryLocking().AddSingleton<ILockProvider>(locks);

        var app = builder.Build();
        map?.Invoke(app);
        app.MapControllers();
        await app.StartAsync();
        return new ShapeApplication(app, locks, logs);
    }

    /// <summary>Sends a request with a new idempotency key, and returns the status code and the body.</summary>
    public async Task<string> SendAsync(HttpMethod method, string path, HttpContent? content = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = content, Headers = { { "Idempotency-Key", $"{Guid.NewGuid()}" } } };
        using var response = await Http.SendAsync(request);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    public Task<string> PostAsync(string path, HttpContent? content = null) => SendAsync(HttpMethod.Post, path, content);

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await app.DisposeAsync();
        locks.Dispose();
    }
}
