using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Driving;

/// <summary>Simulates a lock service with scripted responses. If the script returns null, the request gets no response.</summary>
internal sealed class ScriptedService : IAsyncDisposable
{
    public static readonly string Handle = new('A', 64);
    public static readonly Response Acquired = new(201, $$"""{"lease":"{{Handle}}","name":"job","token":7,"expiresIn":3600}""");

    private readonly HttpListener _listener = new();
    private readonly ConcurrentQueue<Request> _requests = [];
    private readonly Task _serving;

    public ScriptedService(Func<Request, Response?> script)
    {
        Address = $"http://127.0.0.1:{LoopbackPort.Pick()}/";
        _listener.Prefixes.Add(Address);
        _listener.Start();
        _serving = ServeAsync(script);
    }

    public string Address { get; }

    public IReadOnlyList<Request> Requests => [.. _requests];

    public static Response Problem(int status, string code, string detail = "Try again.", string extraProperties = "") =>
        new(status, $$"""{"type":"urn:redislocking:problem:{{code}}","detail":"{{detail}}"{{extraProperties}}}""");

    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        await _serving;
    }

    private async Task ServeAsync(Func<Request, Response?> script)
    {
        while (await _listener.GetNextRequestAsync() is { } context)
        {
            using var body = new StreamReader(context.Request.InputStream);
            var request = new Request(
                _requests.Count + 1,
                context.Request.HttpMethod,
                context.Request.RawUrl!,
                context.Request.Headers["Idempotency-Key"],
                await body.ReadToEndAsync());
            _requests.Enqueue(request);
            var response = script(request);
            if (response is null)
                continue;
            context.Response.StatusCode = response.Status;
            context.Response.ContentType = response is { Status: >= 400, Body: not "" } ? "application/problem+json" : "application/json";
            try
            {
                context.Response.Close(Encoding.UTF8.GetBytes(response.Body), willBlock: false);
            }
            catch (Exception exception) when (exception is HttpListenerException or ObjectDisposedException)
            {
                // A client that needs only the status can disconnect, and its test can complete, before the body is written.
            }
        }
    }

    /// <summary>Represents a received request. Numbers start at 1, and the key is the <c>Idempotency-Key</c> header.</summary>
    internal sealed record Request(int Number, string Method, string Path, string? Key, string Body)
    {
        public string? Wait => (string?)JsonNode.Parse(Body)!["wait"];
    }

    internal sealed record Response(int Status, string Body = "");
}
