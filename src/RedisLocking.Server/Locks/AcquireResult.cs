using RedisLocking.Server.Leases;

namespace RedisLocking.Server.Locks;

/// <summary>Represents the outcome of an acquire or campaign request.</summary>
/// <param name="Lease">The acquired lease, or null if the lock wasn't acquired.</param>
/// <param name="Response">The response to send to the client.</param>
internal readonly record struct AcquireResult(LeaseAnswer? Lease, IResult Response)
{
    public static AcquireResult NotAcquired(IResult response) => new(Lease: null, response);
}
