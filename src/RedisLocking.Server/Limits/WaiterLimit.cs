using Microsoft.Extensions.Options;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Limits;

/// <summary>
/// Limits the number and the total memory of long-running requests, which are leader streams, change streams, and requests that wait for a lock. It also
/// cancels these requests when the service stops or their API key is revoked.
/// </summary>
/// <param name="maxCount">The maximum number of concurrent long-running requests.</param>
/// <param name="maxBytes">The maximum number of bytes that these requests can retain in total.</param>
internal sealed class WaiterLimit(int maxCount, long maxBytes) : IDisposable
{
    /// <summary>The heap that a request retains for its connection, its pipeline and its queue entry. A waiter for a mutex was measured at 19 KB.</summary>
    public const int BytesPerRequest = 20 * 1024;

    // The fraction of the heap that these requests can use. With the Helm chart's default heap of 384 MB, it admits the default maximum of 10,000 waiters
    // and leaves room for the bodies that BodyMemory accounts for.
    private const double HeapFraction = 0.6;

    private readonly CancellationTokenSource _closing = new();
    private readonly Lock _gate = new();
    private int _count;
    private long _bytes;
    private long _rejectedCount;

    public WaiterLimit(IOptions<ServiceOptions> options)
        : this(options.Value.MaxWaiting, (long)(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes * HeapFraction))
    {
    }

    /// <summary>Gets the current number of admitted requests.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Gets the number of rejected requests.</summary>
    public long RejectedCount => Interlocked.Read(ref _rejectedCount);

    /// <summary>Returns the response for a request that the service canceled through <see cref="CreateCancellation"/>.</summary>
    /// <param name="context">The request.</param>
    /// <param name="awaitedLock">The lock that the request waited for, or null for a stream.</param>
    public static IResult CreateCanceledResponse(HttpContext context, LockName? awaitedLock = null)
    {
        if (context.Features.Get<KeyRevocation>() is not { IsRevoked: true } revocation)
            return ServiceProblems.ShuttingDown(context);
        if (revocation.RemainingAccess is not { } caller)
            return TypedResults.Challenge();

        // Clients don't retry after a 403, so return it only if a retry would be denied.
        var isDenied = awaitedLock is { } name && !(caller.HasClaim(CallerClaims.Scope, Scopes.Lock) && caller.CanAccess(name.Value));
        return isDenied ? ServiceProblems.LockNoLongerAllowed() : ServiceProblems.ApiKeyChanged(context);
    }

    /// <summary>Creates a source that is canceled when the client disconnects, the service shuts down, or the request's API key is revoked.</summary>
    public CancellationTokenSource CreateCancellation(HttpContext context)
    {
        var revoked = context.Features.Get<KeyRevocation>()?.Token ?? CancellationToken.None;
        return CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _closing.Token, revoked);
    }

    /// <summary>Admits a request until the result is disposed. Returns null if it would exceed a limit.</summary>
    /// <param name="context">The request.</param>
    /// <param name="payloadBytes">The memory that the request retains in addition to its URL and headers.</param>
    public Admission? TryEnter(HttpContext context, long payloadBytes = 0)
    {
        var requestBytes = EstimateBytes(context.Request);
        var isAdmitted = TryAdd(count: 1, requestBytes + payloadBytes);
        return isAdmitted ? new Admission(this, requestBytes, payloadBytes) : null;
    }

    /// <summary>Counts a request that wasn't admitted, and returns its 429 response.</summary>
    public IResult Reject(HttpContext context)
    {
        Interlocked.Increment(ref _rejectedCount);

        // Close the connection, because an idle connection also retains memory, which no limit would count.
        if (HttpProtocol.IsHttp11(context.Request.Protocol))
            context.Response.Headers.Connection = "close";
        return ServiceProblems.TooManyWaiters(context, maxCount);
    }

    /// <summary>Cancels all current and future waits.</summary>
    public Task CloseAsync() => _closing.CancelAsync();

    public void Dispose() => _closing.Dispose();

    private static long EstimateBytes(HttpRequest request)
    {
        // The URL is retained three times: as received, decoded, and as route or query values.
        const long urlCopies = 3;
        var pathLength = request.Path.Value?.Length ?? 0;
        var queryLength = request.QueryString.Value?.Length ?? 0;
        var characters = urlCopies * (pathLength + queryLength);
        foreach (var (name, values) in request.Headers)
            characters += name.Length + values.Sum(value => value?.Length ?? 0);
        return BytesPerRequest + (characters * sizeof(char));
    }

    private bool TryAdd(int count, long bytes)
    {
        lock (_gate)
        {
            if (_count + count > maxCount || _bytes + bytes > maxBytes)
                return false;
            _count += count;
            _bytes += bytes;
            return true;
        }
    }

    private void Remove(long bytes)
    {
        lock (_gate)
        {
            _count--;
            _bytes -= bytes;
        }
    }

    /// <summary>Represents an admitted request. Dispose it exactly once.</summary>
    internal sealed class Admission(WaiterLimit limit, long requestBytes, long payloadBytes) : IDisposable
    {
        private long _payloadBytes = payloadBytes;

        /// <summary>Changes the size of the payload. Returns false, and changes nothing, if the new size would exceed the limit.</summary>
        public bool TryResize(long newPayloadBytes)
        {
            if (!limit.TryAdd(count: 0, newPayloadBytes - _payloadBytes))
                return false;
            _payloadBytes = newPayloadBytes;
            return true;
        }

        public void Dispose() => limit.Remove(requestBytes + _payloadBytes);
    }
}
