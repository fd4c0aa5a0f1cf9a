using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Locks;

namespace RedisLocking.AspNetCore.Requests;

/// <summary>
/// The request's lease for dependency injection. A container disposes the objects that it creates, and a handler may open
/// its own scope. Disposing this object therefore does not release the lock.
/// </summary>
/// <param name="current">Returns the lease. That of an endpoint can change between the creation of a controller and its action.</param>
internal class InjectedLease(Func<ILockLease?> current) : ILockLease, IDisposable
{
    public LockName Name => Current.Name;

    public string LeaseId => Current.LeaseId;

    public FencingToken FencingToken => Current.FencingToken;

    public TimeSpan? Ttl => Current.Ttl;

    public CancellationToken Lost => Current.Lost;

    public IReadOnlyList<ILockLease> Parts => [Current];

    private ILockLease Current => current() ?? throw NoLease();

    /// <summary>Returns the value of a handler's parameter <c>ILockLease lease</c>.</summary>
    /// <exception cref="InvalidOperationException">There is no lease to inject.</exception>
    public static ILockLease Of(IServiceProvider services)
    {
        var lease = services.GetRequiredService<ILockLeaseAccessor>().Lease;
        var request = LockedRequest.Of(services.GetService<IHttpContextAccessor>()?.HttpContext);

        // The handler of a request without a value may be the one that validates it.
        if (lease is null && request is not ({ NeedsBinder: true } or { Lock.Names.Rules.RefusesNothing: true }))
            throw NoLease();

        Func<ILockLease?> current = request is not null && request.LeaseOfHandler == lease ? request.GetInjectedLease : () => lease;
        var hasMode = lease is null ? request!.Lock.Policy.Mode != LockMode.Exclusive : lease is IReadWriteLease;
        return hasMode ? new ReadWrite(current) : new InjectedLease(current);
    }

    public void ThrowIfLost() => Current.ThrowIfLost();

    public ValueTask<bool> ReleaseAsync() => Current.ReleaseAsync();

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        Current.DetachAsync(ttl, cancellationToken);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public void Dispose()
    {
        // The middleware releases the lease.
    }

    private static InvalidOperationException NoLease() => new(
        $"An {nameof(ILockLease)} was injected, but the request holds no lock. Give the endpoint a lock ([Locked(\"order:{{id}}\")] or RequireLock). "
        + $"If it may run without one, as with {nameof(WhenUnavailable)}.{nameof(WhenUnavailable.Proceed)} or a method that takes no lock, "
        + $"inject {nameof(ILockLeaseAccessor)}. Its {nameof(ILockLeaseAccessor.Lease)} may be null.");

    private sealed class ReadWrite(Func<ILockLease?> current) : InjectedLease(current), IReadWriteLease
    {
        public LockMode Mode => ((IReadWriteLease)Current.Flatten()[0]).Mode;

        public ValueTask<ILockLease?> TryUpgradeAsync(TimeSpan wait, CancellationToken cancellationToken = default) =>
            Current.TryUpgradeAsync(wait, cancellationToken);

        public ValueTask<ILockLease> DowngradeAsync(CancellationToken cancellationToken = default) => Current.DowngradeAsync(cancellationToken);
    }
}
