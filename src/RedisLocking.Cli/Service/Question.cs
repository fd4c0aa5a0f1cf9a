using System.Net.Http.Json;
using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Service;

/// <summary>One request for a lock, which may be sent several times.</summary>
/// <param name="Lock">The lock.</param>
/// <param name="Wait">The wait in the body. The service refuses the key with another one.</param>
/// <param name="Asked">A timestamp from before the request was first sent.</param>
internal sealed record Question(LockRequest Lock, TimeSpan Wait, long Asked)
{
    private readonly string _key = Guid.NewGuid().ToString("N");

    public HttpRequestMessage ToMessage() => new(HttpMethod.Post, Lock.Kind == RequestKind.Leader ? ServicePaths.Election(Lock.Name) : ServicePaths.Lock(Lock.Name))
    {
        Content = JsonContent.Create(AcquireBody.Of(Lock, Wait), ServiceJson.Default.AcquireBody),
        Headers = { { ServicePaths.IdempotencyKey, _key } },
    };

    public HttpRequestMessage ToWithdrawal() => new(HttpMethod.Delete, ServicePaths.Request) { Headers = { { ServicePaths.IdempotencyKey, _key } } };
}
