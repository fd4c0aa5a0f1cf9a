using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace RedisLocking.AspNetCore.Transactions;

/// <summary>Detects that the endpoint has aborted its request. The cancellation token alone can't distinguish that from a client disconnect.</summary>
internal sealed class AbortDetector : IHttpRequestLifetimeFeature, IDisposable
{
    private readonly HttpContext _context;
    private readonly IHttpRequestLifetimeFeature _outer;

    public AbortDetector(HttpContext context)
    {
        _context = context;
        _outer = context.Features.GetRequiredFeature<IHttpRequestLifetimeFeature>();
        context.Features.Set<IHttpRequestLifetimeFeature>(this);
    }

    public bool IsAborted { get; private set; }

    public CancellationToken RequestAborted
    {
        get => _outer.RequestAborted;
        set => _outer.RequestAborted = value;
    }

    public void Abort()
    {
        IsAborted = true;
        _outer.Abort();
    }

    public void Dispose() => _context.Features.Set(_outer);
}
