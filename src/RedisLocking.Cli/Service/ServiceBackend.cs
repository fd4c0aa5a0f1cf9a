using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Service;

/// <summary>Accesses locks through the lock service.</summary>
internal sealed class ServiceBackend(Uri address, string? apiKey, Action<string> writeNote, TimeSpan timeout, TimeProvider clock) : ILockBackend
{
    private readonly ServiceClient _client = new(address, apiKey, clock);
    private readonly WaitLimit _waitLimit = new();

    public IJobBackend Jobs => new ServiceJobs(_client, timeout);

    public string? KeyPrefix => null;

    public Task<AcquiredLease?> AcquireAsync(LockRequest request, CancellationToken cancellationToken) =>
        new ServiceAcquisition(_client, _waitLimit, request, writeNote, timeout, clock).AcquireAsync(cancellationToken);

    public async Task<bool> RenewAsync(string handle, CancellationToken cancellationToken)
    {
        var lease = await SendLeaseRequestAsync(HttpMethod.Put, handle, cancellationToken).ConfigureAwait(false);
        return lease is not null;
    }

    public Task<LeaseView?> FindLeaseAsync(string handle, CancellationToken cancellationToken) =>
        SendLeaseRequestAsync(HttpMethod.Get, handle, cancellationToken);

    public Task<bool> ReleaseAsync(string handle, CancellationToken cancellationToken)
    {
        // If the first request releases the lease but its response is lost, the idempotency key makes the retry report success instead of a lost lease.
        var key = Guid.NewGuid().ToString("N");
        return RetryPolicy.SendAsync(SendAsync, (_, outage) => outage < timeout, clock, cancellationToken);

        Task<bool> SendAsync()
        {
            var request = new HttpRequestMessage(HttpMethod.Delete, GetLeasePath(handle)) { Headers = { { ServicePaths.IdempotencyKey, key } } };
            return _client.CallAsync(
                ServiceClient.AnyLock, request, timeout, (response, problem, _) => Task.FromResult(WasHeld(response, problem)), cancellationToken);
        }

        bool WasHeld(HttpResponseMessage response, ProblemBody? problem) => response switch
        {
            { IsSuccessStatusCode: true } => true,
            { StatusCode: HttpStatusCode.Gone } => false,
            _ => throw _client.CreateResponseException(ServiceClient.AnyLock, response, problem),
        };
    }

    public async IAsyncEnumerable<LockView> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? cursor = null;
        do
        {
            var query = ServicePaths.Page("locks", prefix, cursor);
            var page = await SendAndReadAsync(ServiceClient.AnyLock, HttpMethod.Get, query, ServiceJson.Default.LocksBody, cancellationToken)
                .ConfigureAwait(false);
            if (page is null)
                throw _client.CreateUnavailableException(ServiceClient.AnyLock, "does not support listing locks");

            foreach (var lockView in page.Locks)
                yield return lockView;
            cursor = page.Next;
        }
        while (cursor is not null);
    }

    public async Task<IReadOnlyList<WaitView>> ListWaitsAsync(string prefix, CancellationToken cancellationToken)
    {
        var path = $"v1/waits?prefix={Uri.EscapeDataString(prefix)}";
        var body = await SendAndReadAsync(ServiceClient.AnyLock, HttpMethod.Get, path, ServiceJson.Default.WaitsBody, cancellationToken).ConfigureAwait(false);
        return body?.Waits ?? throw _client.CreateUnavailableException(ServiceClient.AnyLock, "does not support listing waits");
    }

    public IAsyncEnumerable<EventView> WatchAsync(string prefix, TimeSpan interval, CancellationToken cancellationToken) =>
        new EventStream(_client, timeout, clock).ReadAsync(prefix, cancellationToken);

    public Task<LockView?> FindLockAsync(LockName name, CancellationToken cancellationToken) =>
        SendAndReadAsync(name, HttpMethod.Get, ServicePaths.Lock(name), ServiceJson.Default.LockView, cancellationToken);

    public Task<BreakResult?> BreakAsync(LockName name, string? leaseId, CancellationToken cancellationToken)
    {
        var query = leaseId is null ? "" : $"?lease={Uri.EscapeDataString(leaseId)}";
        return SendAndReadAsync(name, HttpMethod.Delete, ServicePaths.Lock(name) + query, ServiceJson.Default.BreakResult, cancellationToken);
    }

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }

    private Task<LeaseView?> SendLeaseRequestAsync(HttpMethod method, string handle, CancellationToken cancellationToken) =>
        SendAndReadAsync(ServiceClient.AnyLock, method, GetLeasePath(handle), ServiceJson.Default.LeaseView, cancellationToken);

    /// <summary>Sends a request and reads the response body. Returns null if the resource doesn't exist or the lease is no longer valid.</summary>
    private Task<T?> SendAndReadAsync<T>(LockName name, HttpMethod method, string path, JsonTypeInfo<T> type, CancellationToken cancellationToken)
        where T : class
    {
        return _client.CallAsync(name, new HttpRequestMessage(method, path), timeout, ReadResponseAsync, cancellationToken);

        async Task<T?> ReadResponseAsync(HttpResponseMessage response, ProblemBody? problem, CancellationToken token)
        {
            if (response.IsSuccessStatusCode)
                return await response.Content.ReadFromJsonAsync(type, token).ConfigureAwait(false);

            var isNotFound = response.StatusCode == HttpStatusCode.NotFound && problem!.Code == "not-found";
            if (isNotFound || response.StatusCode == HttpStatusCode.Gone)
                return null;

            throw _client.CreateResponseException(name, response, problem);
        }
    }

    // The handle is validated locally, so that a truncated handle causes the same error with both backends.
    private static string GetLeasePath(string handle) => ServicePaths.Lease(new LeaseHandle(handle));
}
