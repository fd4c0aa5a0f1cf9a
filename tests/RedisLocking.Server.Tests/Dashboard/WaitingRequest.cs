using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Dashboard;

/// <summary>Represents an HTTP request that waits for a lock. Disposing it disconnects the client.</summary>
internal sealed class WaitingRequest : IAsyncDisposable
{
    private readonly CancellationTokenSource _disconnect = new();
    private readonly Task _response;

    public WaitingRequest(ServiceClient http, string path, string owner, string? mode) =>
        _response = http.SendAsync(HttpMethod.Post, path, new { owner, mode, wait = "55s" }, cancellationToken: _disconnect.Token);

    public async Task DisconnectAsync()
    {
        await _disconnect.CancelAsync();
        await _response.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await DisconnectAsync();
        _disconnect.Dispose();
    }
}
