using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Telemetry;

/// <summary>Simulates an OpenTelemetry collector that records <c>http/protobuf</c> requests on a loopback port.</summary>
internal sealed class OtlpReceiver : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly List<(string Path, byte[] Body)> _received = [];

    private OtlpReceiver(WebApplication app)
    {
        _app = app;
        app.MapPost("/{**path}", ReceiveAsync);
    }

    public string Address => _app.Urls.First();

    /// <summary>Gets the spans that were posted to <c>/v1/traces</c>.</summary>
    public IReadOnlyList<OtlpSpan> Spans => [.. GetBodies("/v1/traces").SelectMany(OtlpSpan.ReadAll)];

    /// <summary>Returns the raw request bodies that were posted to a path.</summary>
    public IReadOnlyList<byte[]> GetBodies(string path)
    {
        lock (_received)
            return [.. _received.Where(received => received.Path == path).Select(received => received.Body)];
    }

    public static async Task<OtlpReceiver> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var receiver = new OtlpReceiver(builder.Build());
        await receiver._app.StartAsync().WithTestTimeout();
        return receiver;
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private async Task ReceiveAsync(HttpContext context)
    {
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        lock (_received)
            _received.Add((context.Request.Path, body.ToArray()));
        context.Response.ContentType = "application/x-protobuf";
    }
}
