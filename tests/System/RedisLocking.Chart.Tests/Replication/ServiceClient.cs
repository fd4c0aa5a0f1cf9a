using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using RedisLocking.TestSupport;

namespace RedisLocking.Chart.Tests.Replication;

/// <summary>Calls the service and retries requests that return 503.</summary>
internal sealed class ServiceClient : IDisposable
{
    // The TTL is longer than any test, so a lease is missing only if Redis lost it.
    private static readonly object Terms = new { ttl = "10m" };

    private readonly HttpClient _http = new();
    private readonly List<Grant> _grants = [];
    private readonly List<string> _values = [];
    private int _names;

    public Uri Service { get; set; } = null!;

    public void Dispose() => _http.Dispose();

    /// <summary>Acquires another lock. Each attempt uses a new name, because a failed attempt might have left its lock held.</summary>
    public async Task TakeAsync() => (await RepeatAsync(TryTakeAsync)).ShouldBe(HttpStatusCode.Created);

    public async Task<HttpStatusCode> TryTakeAsync()
    {
        var name = $"lock-{++_names}";
        using var answer = await _http.PostAsJsonAsync(new Uri(Service, $"v1/locks/{name}"), Terms);
        if (answer.StatusCode == HttpStatusCode.Created && await answer.Content.ReadFromJsonAsync<JsonObject>() is { } body)
            _grants.Add(new Grant(name, body["lease"]!.GetValue<string>(), body["token"]!.GetValue<long>()));
        return answer.StatusCode;
    }

    public Task<HttpStatusCode> TryRenewAsync() => SendAsync(HttpMethod.Put, $"v1/leases/{_grants[0].Lease}");

    /// <summary>Stores another value and then acquires a lock. The replica acknowledgment of the lock also covers the value.</summary>
    public async Task StoreAndTakeAsync()
    {
        var key = "";
        (await RepeatAsync(async () =>
        {
            key = $"value-{++_names}";
            using var request = new HttpRequestMessage(HttpMethod.Put, new Uri(Service, $"v1/kv/{key}"))
            {
                Content = JsonContent.Create(key),
                Headers = { { "If-None-Match", "*" } },
            };
            using var answer = await _http.SendAsync(request);
            return answer.StatusCode;
        })).ShouldBe(HttpStatusCode.Created);
        _values.Add(key);
        await TakeAsync();
    }

    /// <summary>Asserts that every lease is renewable and still exclusive, every value exists, and fencing tokens keep increasing.</summary>
    public async Task ShouldHaveLostNothingAsync()
    {
        _grants.ShouldNotBeEmpty();
        foreach (var grant in _grants)
        {
            (await RepeatAsync(() => SendAsync(HttpMethod.Put, $"v1/leases/{grant.Lease}"))).ShouldBe(HttpStatusCode.OK, grant.Name);
            (await RepeatAsync(() => SendAsync(HttpMethod.Post, $"v1/locks/{grant.Name}"))).ShouldBe(HttpStatusCode.Conflict, grant.Name);
        }
        foreach (var key in _values)
            (await RepeatAsync(() => SendAsync(HttpMethod.Get, $"v1/kv/{key}"))).ShouldBe(HttpStatusCode.OK, key);
        await TakeAsync();
        _grants.Select(grant => grant.Token).ShouldBeInOrder();
    }

    private static async Task<HttpStatusCode> RepeatAsync(Func<Task<HttpStatusCode>> request)
    {
        var status = default(HttpStatusCode);
        await Eventually.BecomesTrueAsync(
            async () => (status = await request()) != HttpStatusCode.ServiceUnavailable, "the service reaches a primary", RunningChart.Patience);
        return status;
    }

    private async Task<HttpStatusCode> SendAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, new Uri(Service, path));
        using var answer = await _http.SendAsync(request);
        return answer.StatusCode;
    }

    private sealed record Grant(string Name, string Lease, long Token);
}
