using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Cli.Backends;
using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Cli.Service;

/// <summary>Accesses locks through the lock service.</summary>
internal sealed class ServiceBackend(Uri address, string? apiKey, Action<string> note, TimeSpan timeout, TimeProvider clock) : ILockBackend
{
    private const int PageSize = 1000;

    private readonly ServiceClient _client = new(address, apiKey, clock);
    private readonly WaitLimit _waitLimit = new();

    public IJobBackend Jobs => new ServiceJobs(_client, timeout);

    public Task<GrantedLease?> AcquireAsync(LockRequest request, CancellationToken cancellationToken) =>
        new ServiceAcquisition(_client, _waitLimit, request, note, timeout, clock).AcquireAsync(cancellationToken);

    public async Task<bool> RenewAsync(string handle, CancellationToken cancellationToken) =>
        await SeenAsync(HttpMethod.Put, handle, cancellationToken).ConfigureAwait(false) is not null;

    public Task<LeaseSeen?> FindAsync(string handle, CancellationToken cancellationToken) => SeenAsync(HttpMethod.Get, handle, cancellationToken);

    public Task<bool> ReleaseAsync(string handle, CancellationToken cancellationToken)
    {
        // With the idempotency key, a retry still reports that the lease was held.
        var key = Guid.NewGuid().ToString("N");
        return Repetition.SendAsync(SendAsync, (_, outage) => outage < timeout, clock, cancellationToken);

        Task<bool> SendAsync()
        {
            var request = new HttpRequestMessage(HttpMethod.Delete, Lease(handle)) { Headers = { { ServicePaths.IdempotencyKey, key } } };
            return _client.CallAsync("*", request, timeout, (response, problem, _) => Task.FromResult(WasHeld(response, problem)), cancellationToken);
        }

        bool WasHeld(HttpResponseMessage response, ProblemBody? problem) => response switch
        {
            { IsSuccessStatusCode: true } => true,
            { StatusCode: HttpStatusCode.Gone } => false,
            { StatusCode: HttpStatusCode.BadRequest } when HandleText.HasMinHold(new LeaseHandle(handle)) =>
                throw _client.Unavailable("*", "has an instance that is too old for --min-hold", new TryLaterException(retryAfter: null)),
            _ => throw _client.Unexpected("*", response, problem),
        };
    }

    public async IAsyncEnumerable<LockSeen> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? cursor = null;
        do
        {
            var cursorParameter = cursor is null ? "" : "&cursor=" + Uri.EscapeDataString(cursor);
            var query = string.Create(CultureInfo.InvariantCulture, $"v1/locks?prefix={Uri.EscapeDataString(prefix)}&size={PageSize}{cursorParameter}");
            var page = await GetAsync("*", HttpMethod.Get, query, ServiceJson.Default.LocksBody, cancellationToken).ConfigureAwait(false)
                ?? throw _client.Unavailable("*", "does not support listing locks");
            foreach (var one in page.Locks)
                yield return one;
            cursor = page.Next;
        }
        while (cursor is not null);
    }

    public async Task<IReadOnlyList<WaitSeen>> ListWaitsAsync(string prefix, CancellationToken cancellationToken)
    {
        var path = $"v1/waits?prefix={Uri.EscapeDataString(prefix)}";
        var body = await GetAsync("*", HttpMethod.Get, path, ServiceJson.Default.WaitsBody, cancellationToken).ConfigureAwait(false);
        return body?.Waits ?? throw _client.Unavailable("*", "does not support listing waits");
    }

    public IAsyncEnumerable<EventSeen> WatchAsync(string prefix, TimeSpan interval, CancellationToken cancellationToken) =>
        new EventStream(_client, timeout, clock).ReadAsync(prefix, cancellationToken);

    public Task<LockSeen?> FindLockAsync(LockName name, CancellationToken cancellationToken) =>
        GetAsync(name, HttpMethod.Get, ServicePaths.Lock(name), ServiceJson.Default.LockSeen, cancellationToken);

    public Task<LockBroken?> BreakAsync(LockName name, string? leaseId, CancellationToken cancellationToken)
    {
        var query = leaseId is null ? "" : $"?lease={Uri.EscapeDataString(leaseId)}";
        return GetAsync(name, HttpMethod.Delete, ServicePaths.Lock(name) + query, ServiceJson.Default.LockBroken, cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }

    private Task<LeaseSeen?> SeenAsync(HttpMethod method, string handle, CancellationToken cancellationToken) =>
        GetAsync("*", method, Lease(handle), ServiceJson.Default.LeaseSeen, cancellationToken);

    /// <summary>Sends a request and reads the response body. Returns null if the resource doesn't exist or the lease is no longer valid.</summary>
    private Task<T?> GetAsync<T>(LockName name, HttpMethod method, string path, JsonTypeInfo<T> type, CancellationToken cancellationToken)
        where T : class => _client.CallAsync(
            name, new HttpRequestMessage(method, path), timeout, async (response, problem, cancel) => response switch
            {
                { IsSuccessStatusCode: true } => await response.Content.ReadFromJsonAsync(type, cancel).ConfigureAwait(false),
                { StatusCode: HttpStatusCode.Gone } => null,
                { StatusCode: HttpStatusCode.NotFound } when problem!.Code == "not-found" => null,
                _ => throw _client.Unexpected(name, response, problem),
            },
            cancellationToken);

    // The handle is validated locally, so that a truncated handle causes the same error with both backends.
    private static string Lease(string handle) => ServicePaths.Lease(new LeaseHandle(handle));
}
