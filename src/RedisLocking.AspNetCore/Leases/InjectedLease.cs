using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.AspNetCore.Leases;

/// <summary>
/// The request's lease for dependency injection. A container disposes the objects that it creates, and a handler may open
/// its own scope. Disposing this object therefore does not release the lock.
/// </summary>
internal sealed class InjectedLease(ILockLease lease) : ILockLease, IDisposable
{
    public LockName Name => lease.Name;

    public string LeaseId => lease.LeaseId;

    public FencingToken FencingToken => lease.FencingToken;

    public TimeSpan? Ttl => lease.Ttl;

    public CancellationToken Lost => lease.Lost;

    public IReadOnlyList<ILockLease> Parts { get; } = [lease];

    /// <summary>Returns the value of a handler's parameter <c>ILockLease lease</c>.</summary>
    /// <exception cref="InvalidOperationException">There is no lease to inject.</exception>
    public static ILockLease Of(IServiceProvider services) =>
        services.GetRequiredService<ILockLeaseAccessor>().Lease is { } lease
            ? new InjectedLease(lease)
            : throw new InvalidOperationException(
                $"An {nameof(ILockLease)} was injected, but the request holds no lock. Give the endpoint a lock ([Locked(\"order:{{id}}\")] or RequireLock). "
                + $"If it may run without one, as with {nameof(WhenUnavailable)}.{nameof(WhenUnavailable.Proceed)} or a method that takes no lock, inject {nameof(ILockLeaseAccessor)}. Its {nameof(ILockLeaseAccessor.Lease)} may be null.");

    public void ThrowIfLost() => lease.ThrowIfLost();

    public ValueTask<bool> ReleaseAsync() => lease.ReleaseAsync();

    public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) => lease.DetachAsync(ttl, cancellationToken);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    public void Dispose()
    {
        // The middleware releases the lease.
    }
}
