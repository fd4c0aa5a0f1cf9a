using System.Collections.Concurrent;
using System.Net;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Driving;

/// <summary>Forwards each request to the lock service twice and returns the second response, as if the first were lost.</summary>
internal sealed class DuplicatingProxy : IAsyncDisposable
{
    private readonly HttpListener _listener = new();
    private readonly HttpClient _http;
    private readonly Task _serving;

    public DuplicatingProxy(string service)
    {
        _http = new HttpClient { BaseAddress = new Uri(service) };
        Address = $"http://127.0.0.1:{LoopbackPort.Pick()}/";
        _listener.Prefixes.Add(Address);
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Address { get; }

    /// <summary>Gets the HTTP methods of the requests that were sent twice.</summary>
    public ConcurrentQueue<string> DuplicatedMethods { get; } = [];

    public async ValueTask DisposeAsync()
    {
        _listener.Close();
        await _serving;
        _http.Dispose();
    }

    private async Task ServeAsync()
    {
        while (await _listener.GetNextRequestAsync() is { } context)
        {
            using var body = new MemoryStream();
            await context.Request.InputStream.CopyToAsync(body);
            (await SendAsync(context.Request, body.ToArray())).Dispose();
            using var response = await SendAsync(context.Request, body.ToArray());
            DuplicatedMethods.Enqueue(context.Request.HttpMethod);
            context.Response.StatusCode = (int)response.StatusCode;
            context.Response.ContentType = response.Content.Headers.ContentType?.ToString();
            context.Response.Close(await response.Content.ReadAsByteArrayAsync(), willBlock: false);
        }
    }

    private Task<HttpResponseMessage> SendAsync(HttpListenerRequest received, byte[] body)
    {
        var request = new HttpRequestMessage(new HttpMethod(received.HttpMethod), received.RawUrl) { Content = new ByteArrayContent(body) };
        request.Headers.TryAddWithoutValidation("Idempotency-Key", received.Headers["Idempotency-Key"]);
        request.Content.Headers.TryAddWithoutValidation("Content-Type", received.ContentType);
        return _http.SendAsync(request);
    }
}
