namespace RedisLocking.Benchmarks.Outages;

/// <summary>Sends requests to an <see cref="AppProcess"/>. Each instance has a separate connection pool.</summary>
internal sealed class AppClient(Uri address, CancellationToken stop) : IDisposable
{
    // Each pending request needs a connection. The limit keeps an unresponsive application from exhausting the ephemeral ports.
    private const int MaxConnections = 15_000;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = MaxConnections })
    {
        BaseAddress = address,
        Timeout = TimeSpan.FromSeconds(20),
    };

    public TimeSpan Timeout
    {
        get => _http.Timeout;
        init => _http.Timeout = value;
    }

    /// <summary>Sends one request of a workload, and returns whether it succeeded.</summary>
    public async Task<bool> SendOrderAsync(Workload workload, int id)
    {
        if (workload is not Workload.Service)
            return await PostAsync(OutageApp.Orders, id);

        var lease = await TryAcquireAsync(OutageApp.GetOrderName(id));
        if (lease is null)
            return false;
        return await SendAsync(HttpMethod.Delete, lease);
    }

    /// <summary>Posts an order or a payment with an idempotency key that is derived from its ID, and returns whether it succeeded.</summary>
    public Task<bool> PostAsync(string route, int id) => SendAsync(HttpMethod.Post, $"{route}/{id}", idempotencyKey: $"{route.TrimStart('/')}-{id}");

    /// <summary>Acquires a lock, and returns the path of its lease, or null if the request failed.</summary>
    public async Task<string?> TryAcquireAsync(string name)
    {
        using var response = await TrySendAsync(HttpMethod.Post, $"/v1/locks/{name}", idempotencyKey: null);
        return response?.Headers.Location?.OriginalString;
    }

    /// <summary>Returns how often the handler of a route has run for each ID.</summary>
    public async Task<Dictionary<int, int>> ReadRunCountsAsync(string route) => (await _http.GetFromJsonAsync<Dictionary<int, int>>(route, stop))!;

    /// <summary>Sends a request, and returns whether it succeeded.</summary>
    public async Task<bool> SendAsync(HttpMethod method, string path, string? idempotencyKey = null)
    {
        using var response = await TrySendAsync(method, path, idempotencyKey);
        return response is { IsSuccessStatusCode: true };
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Sends a request, and returns null if it gets no response.</summary>
    public async Task<HttpResponseMessage?> TrySendAsync(HttpMethod method, string path, string? idempotencyKey)
    {
        using var request = new HttpRequestMessage(method, path);
        if (idempotencyKey is not null)
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        try
        {
            return await _http.SendAsync(request, stop);
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            return null;
        }
    }
}
