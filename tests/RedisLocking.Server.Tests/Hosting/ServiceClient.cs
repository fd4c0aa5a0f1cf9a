using System.Net;
using System.Text.Json;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Hosting;

/// <summary>Calls the service with plain HTTP and JSON.</summary>
internal sealed class ServiceClient(Uri address, string? key = null) : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { MaxConnectionsPerServer = 2_000, Expect100ContinueTimeout = TestTimeouts.LongOperation })
    {
        BaseAddress = address,
        Timeout = TestTimeouts.LongOperation,
    };

    /// <summary>Creates a client for the same service that sends an API key.</summary>
    public ServiceClient WithApiKey(string apiKey) => new(address, apiKey);

    public Task<ServiceResponse> PostAsync(string path, object? body = null, params (string Name, string Value)[] headers) =>
        SendAsync(HttpMethod.Post, path, body, headers);

    public Task<ServiceResponse> GetAsync(string path, params (string Name, string Value)[] headers) => SendAsync(HttpMethod.Get, path, body: null, headers);

    public Task<ServiceResponse> PutAsync(string path, object? body = null, params (string Name, string Value)[] headers) =>
        SendAsync(HttpMethod.Put, path, body, headers);

    public Task<ServiceResponse> PatchAsync(string path, object? body = null) => SendAsync(HttpMethod.Patch, path, body);

    public Task<ServiceResponse> DeleteAsync(string path, params (string Name, string Value)[] headers) =>
        SendAsync(HttpMethod.Delete, path, body: null, headers);

    public async Task<ServiceResponse> SendAsync(
        HttpMethod method,
        string path,
        object? body = null,
        (string Name, string Value)[]? headers = null,
        CancellationToken cancellationToken = default)
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative))
        {
            Content = body switch
            {
                null => null,
                HttpContent content => content,
                _ => JsonContent.Create(body),
            },
        };
        if (key is not null)
            request.Headers.Authorization = new("Bearer", key);
        foreach (var (name, value) in headers ?? [])
            request.Headers.TryAddWithoutValidation(name, value);
        using var response = await _http.SendAsync(request, cancellationToken).WithTestTimeout();
        var text = await response.Content.ReadAsStringAsync(cancellationToken).WithTestTimeout();
        var json = text.StartsWith('{') ? JsonSerializer.Deserialize<JsonElement>(text) : default;
        var responseHeaders = response.Headers
            .Concat(response.Content.Headers)
            .ToDictionary(header => header.Key, header => string.Join(",", header.Value), StringComparer.OrdinalIgnoreCase);
        return new ServiceResponse(response.StatusCode, json, text, responseHeaders);
    }

    /// <summary>Opens the stream of lock events.</summary>
    public Task<EventStream> ListenAsync(string query = "") => StreamAsync($"/v1/events{query}");

    /// <summary>Opens the stream of leader changes for an election.</summary>
    public Task<EventStream> ObserveAsync(string election) => StreamAsync($"/v1/elections/{election}");

    /// <summary>Opens the stream of value changes.</summary>
    /// <param name="query">The query, with its question mark.</param>
    /// <param name="lastId">The <c>Last-Event-ID</c> header that a reconnecting client sends.</param>
    public Task<EventStream> FollowAsync(string query = "", string? lastId = null) => StreamAsync($"/v1/changes{query}", lastId);

    public void Dispose() => _http.Dispose();

    private async Task<EventStream> StreamAsync(string path, string? lastId = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(path, UriKind.Relative)) { Headers = { Accept = { new("text/event-stream") } } };
        if (key is not null)
            request.Headers.Authorization = new("Bearer", key);
        if (lastId is not null)
            request.Headers.TryAddWithoutValidation("Last-Event-ID", lastId);
        var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead).WithTestTimeout();
        response.StatusCode.ShouldBe(HttpStatusCode.OK);
        response.Content.Headers.ContentType!.MediaType.ShouldBe("text/event-stream");
        return await EventStream.OpenAsync(response);
    }
}

/// <summary>Represents a response from the service.</summary>
internal sealed record ServiceResponse(HttpStatusCode Status, JsonElement Json, string Text, IReadOnlyDictionary<string, string> Headers)
{
    public string this[string property] => Json.GetProperty(property).ToString();

    public long Token => Json.GetProperty("token").GetInt64();

    /// <summary>Gets the path of the lease from the <c>Location</c> header.</summary>
    public string Lease => Headers.GetValueOrDefault("Location") ?? throw new InvalidOperationException($"The response has no lease: {Status} {Text}");

    /// <summary>Gets the problem type without its URN prefix.</summary>
    public string Problem => this["type"].Replace("urn:redislocking:problem:", "", StringComparison.Ordinal);

    // The generated ToString would read properties that throw for most responses, and hide the failure of an assertion.
    public override string ToString() => $"{(int)Status} {Text}";
}
