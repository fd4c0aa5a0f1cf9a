using System.Net;
using System.Text.Json.Nodes;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Calls the service and retries requests that return 503.</summary>
internal sealed class ServiceClient : IDisposable
{
    // The TTL is longer than any test, so a lease is missing only if Redis lost it.
    private static readonly object AcquireBody = new { ttl = "10m" };

    private readonly HttpClient _http = new();
    private readonly List<Acquisition> _acquisitions = [];
    private readonly List<string> _valueKeys = [];
    private int _nameCount;

    public Uri Service { get; set; } = null!;

    public void Dispose() => _http.Dispose();

    /// <summary>Acquires another lock. Each attempt uses a new name, because a failed attempt might have left its lock held.</summary>
    public async Task AcquireAsync() => (await RetryAsync(TryAcquireAsync)).ShouldBe(HttpStatusCode.Created);

    public async Task<HttpStatusCode> TryAcquireAsync()
    {
        _nameCount++;
        var name = $"lock-{_nameCount}";
        using var response = await _http.PostAsJsonAsync(new Uri(Service, $"v1/locks/{name}"), AcquireBody);
        if (response.StatusCode != HttpStatusCode.Created)
            return response.StatusCode;

        var body = await response.Content.ReadFromJsonAsync<JsonObject>();
        if (body is not null)
            _acquisitions.Add(new Acquisition(name, body["lease"]!.GetValue<string>(), body["token"]!.GetValue<long>()));
        return response.StatusCode;
    }

    /// <summary>Sends one request to renew the first lease, without a retry.</summary>
    public Task<HttpStatusCode> TryRenewAsync() => SendAsync(HttpMethod.Put, $"v1/leases/{_acquisitions[0].Lease}");

    /// <summary>Stores another value and then acquires a lock. The replica acknowledgment of the lock also covers the value.</summary>
    public async Task StoreAndAcquireAsync()
    {
        var key = "";
        var status = await RetryAsync(async () =>
        {
            _nameCount++;
            key = $"value-{_nameCount}";
            using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(Service, $"v1/kv/{key}"))
            {
                Content = JsonContent.Create(key),
                Headers = { { "If-None-Match", "*" } },
            };
            using var response = await _http.SendAsync(request);
            return response.StatusCode;
        });
        status.ShouldBe(HttpStatusCode.Created);
        _valueKeys.Add(key);
        await AcquireAsync();
    }

    /// <summary>Asserts that every lease is renewable and still exclusive, every value exists, and fencing tokens keep increasing.</summary>
    public async Task ShouldHaveLostNothingAsync()
    {
        _acquisitions.ShouldNotBeEmpty();
        foreach (var acquisition in _acquisitions)
        {
            (await RetryAsync(() => SendAsync(HttpMethod.Put, $"v1/leases/{acquisition.Lease}"))).ShouldBe(HttpStatusCode.OK, acquisition.Name);
            (await RetryAsync(() => SendAsync(HttpMethod.Post, $"v1/locks/{acquisition.Name}"))).ShouldBe(HttpStatusCode.Conflict, acquisition.Name);
        }
        foreach (var key in _valueKeys)
            (await RetryAsync(() => SendAsync(HttpMethod.Get, $"v1/kv/{key}"))).ShouldBe(HttpStatusCode.OK, key);
        await AcquireAsync();
        _acquisitions.Select(acquisition => acquisition.Token).ShouldBeInOrder();
    }

    private static async Task<HttpStatusCode> RetryAsync(Func<Task<HttpStatusCode>> request)
    {
        var status = default(HttpStatusCode);
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                status = await request();
                return status != HttpStatusCode.ServiceUnavailable;
            },
            "the service reaches a primary",
            RunningChart.WaitTimeout);
        return status;
    }

    private async Task<HttpStatusCode> SendAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, new Uri(Service, path));
        using var response = await _http.SendAsync(request);
        return response.StatusCode;
    }

    private sealed record Acquisition(string Name, string Lease, long Token);
}
