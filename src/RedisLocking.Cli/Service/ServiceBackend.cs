using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Cli.Backends;
using RedisLocking.Core.Locks.DetachedLeases;

namespace RedisLocking.Cli.Service;

/// <summary>Locks of the lock service.</summary>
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
        // With the key, the answer to a repeated request is still that the lease was held.
        var key = Guid.NewGuid().ToString("N");
        return Repetition.SendAsync(SendAsync, (_, outage) => outage < timeout, clock, cancellationToken);

        Task<bool> SendAsync() => _client.CallAsync(
            "*", new HttpRequestMessage(HttpMethod.Delete, Lease(handle)) { Headers = { { ServicePaths.IdempotencyKey, key } } }, timeout, (response, problem, _) => response switch
            {
                { IsSuccessStatusCode: true } => Task.FromResult(true),
                { StatusCode: HttpStatusCode.Gone } => Task.FromResult(false),
                { StatusCode: HttpStatusCode.BadRequest } when HandleText.HasMinHold(new LeaseHandle(handle)) =>
                    throw _client.Unavailable("*", "has a replica that is too old for --min-hold", new TryLaterException(retryAfter: null)),
                _ => throw _client.Unexpected("*", response, problem),
            },
            cancellationToken);
    }

    public async IAsyncEnumerable<LockSeen> ListAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? cursor = null;
        do
        {
            var query = string.Create(CultureInfo.InvariantCulture, $"v1/locks?prefix={Uri.EscapeDataString(prefix)}&size={PageSize}{(cursor is null ? "" : "&cursor=" + Uri.EscapeDataString(cursor))}");
            var page = await GetAsync("*", HttpMethod.Get, query, ServiceJson.Default.LocksBody, cancellationToken).ConfigureAwait(false)
                ?? throw _client.Unavailable("*", "has no list of locks");
            foreach (var one in page.Locks)
                yield return one;
            cursor = page.Next;
        }
        while (cursor is not null);
    }

    public async Task<IReadOnlyList<WaitSeen>> ListWaitsAsync(string prefix, CancellationToken cancellationToken)
    {
        var body = await GetAsync("*", HttpMethod.Get, $"v1/waits?prefix={Uri.EscapeDataString(prefix)}", ServiceJson.Default.WaitsBody, cancellationToken).ConfigureAwait(false);
        return body?.Waits ?? throw _client.Unavailable("*", "has no list of waits");
    }

    public IAsyncEnumerable<EventSeen> WatchAsync(string prefix, TimeSpan interval, CancellationToken cancellationToken) =>
        new EventStream(_client, timeout, clock).ReadAsync(prefix, cancellationToken);

    public Task<LockSeen?> FindLockAsync(LockName name, CancellationToken cancellationToken) =>
        GetAsync(name, HttpMethod.Get, ServicePaths.Lock(name), ServiceJson.Default.LockSeen, cancellationToken);

    public Task<LockBroken?> BreakAsync(LockName name, string? leaseId, CancellationToken cancellationToken) =>
        GetAsync(name, HttpMethod.Delete, ServicePaths.Lock(name) + (leaseId is null ? "" : $"?lease={Uri.EscapeDataString(leaseId)}"), ServiceJson.Default.LockBroken, cancellationToken);

    public ValueTask DisposeAsync()
    {
        _client.Dispose();
        return ValueTask.CompletedTask;
    }

    private Task<LeaseSeen?> SeenAsync(HttpMethod method, string handle, CancellationToken cancellationToken) =>
        GetAsync("*", method, Lease(handle), ServiceJson.Default.LeaseSeen, cancellationToken);

    /// <summary>Returns null if there is none, or if it has ended.</summary>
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

    // Checked here, so that a truncated handle gives the same error for both stores.
    private static string Lease(string handle) => ServicePaths.Lease(new LeaseHandle(handle));
}
