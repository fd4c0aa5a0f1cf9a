using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Combinations;

/// <summary>Represents idempotent requests whose handlers start before a fault and return during it.</summary>
internal sealed class InvoiceRequests : IDisposable
{
    private readonly TaskCompletionSource _canReturn = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly HttpClient _http = new() { Timeout = TestTimeouts.LongOperation };
    private readonly WebApplication _app;
    private readonly int _requestCount;
    private Task<string[]>? _firstResponses;
    private int _runCount;

    public InvoiceRequests(WebApplication app, int requestCount, int responseBytes)
    {
        _app = app;
        _requestCount = requestCount;
        if (requestCount == 0)
            return;

        app.MapPost("/invoices", [Idempotent] async () =>
        {
            Interlocked.Increment(ref _runCount);
            await _canReturn.Task;
            return Results.Bytes(RandomNumberGenerator.GetBytes(responseBytes));
        });
    }

    /// <summary>Sends the requests, and waits until their handlers are running.</summary>
    public Task StartAsync()
    {
        _firstResponses = SendAllAsync();
        return Eventually.BecomesTrueAsync(() => Volatile.Read(ref _runCount) >= _requestCount, "all handlers have started");
    }

    /// <summary>Lets the handlers return, and waits for their responses.</summary>
    public Task CompleteAsync()
    {
        _canReturn.SetResult();
        return _firstResponses!;
    }

    public async Task AssertRetriesAreReplayedAsync()
    {
        var replays = await SendAllAsync();

        _runCount.ShouldBe(_requestCount, "A handler ran twice.");
        replays.ShouldBe(await _firstResponses!);
    }

    public void Dispose()
    {
        _canReturn.TrySetResult();
        _http.Dispose();
    }

    private Task<string[]> SendAllAsync() => Task.WhenAll(Enumerable.Range(0, _requestCount).Select(SendAsync));

    /// <summary>Returns the hash of the response. A 503 is retried, because the guarantee allows it for a request whose handler hasn't started.</summary>
    private async Task<string> SendAsync(int key)
    {
        using var timeout = new CancellationTokenSource(TestTimeouts.LongOperation);
        while (true)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{_app.Urls.First()}/invoices");
            request.Headers.Add("Idempotency-Key", $"invoice-{key}");
            using var response = await _http.SendAsync(request, timeout.Token);
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
                continue;

            response.StatusCode.ShouldBe(HttpStatusCode.OK);
            return Convert.ToHexString(SHA256.HashData(await response.Content.ReadAsByteArrayAsync()));
        }
    }
}
