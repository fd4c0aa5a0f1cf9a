using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Service;

/// <summary>Represents one acquire request with its idempotency key. It can be sent multiple times.</summary>
/// <param name="Lock">The lock.</param>
/// <param name="Wait">The wait in the request body. The service rejects a retry with the same key and a different wait.</param>
/// <param name="FirstSentAt">A timestamp from before the request was first sent.</param>
internal sealed record AcquireRequest(LockRequest Lock, TimeSpan Wait, long FirstSentAt)
{
    private readonly string _idempotencyKey = Guid.NewGuid().ToString("N");

    private string Path => Lock.Kind == RequestKind.Leader ? ServicePaths.Election(Lock.Name) : ServicePaths.Lock(Lock.Name);

    public HttpRequestMessage ToMessage() => new(HttpMethod.Post, Path)
    {
        Content = JsonContent.Create(AcquireBody.From(Lock, Wait), ServiceJson.Default.AcquireBody),
        Headers = { { ServicePaths.IdempotencyKey, _idempotencyKey } },
    };

    /// <summary>Creates the message that withdraws this request, so that the service releases any lease that the request has acquired.</summary>
    public HttpRequestMessage ToWithdrawal() => new(HttpMethod.Delete, ServicePaths.Request) { Headers = { { ServicePaths.IdempotencyKey, _idempotencyKey } } };
}
