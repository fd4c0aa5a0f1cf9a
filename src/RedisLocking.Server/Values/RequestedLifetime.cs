using RedisLocking.Core.Text;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>Reads the lifetime of a value from a request: a TTL, or the handle of a lease.</summary>
internal static class RequestedLifetime
{
    /// <summary>The header that contains the lease handle. A handle is a secret, so it isn't sent in the query.</summary>
    public const string LeaseHeader = "RedisLocking-Lease";

    /// <summary>Reads the lifetime from the <c>ttl</c> query parameter or the lease header.</summary>
    /// <inheritdoc cref="Read(HttpContext, string?, string?, string)"/>
    public static Lifetime? Read(HttpContext context, string? ttl)
    {
        // Duplicate headers are joined with commas, by a proxy or by this conversion. A handle never contains a comma.
        string? lease = context.Request.Headers[LeaseHeader];
        if (lease is not null && lease.Contains(',', StringComparison.Ordinal))
            throw ProblemException.BadRequest($"Send the header {LeaseHeader} only once. A value can be attached to only one lease.");
        return Read(context, ttl, lease, location: "");
    }

    /// <summary>Returns the lifetime, or null if the value doesn't expire.</summary>
    /// <param name="context">The request.</param>
    /// <param name="ttl">The TTL.</param>
    /// <param name="lease">The lease handle.</param>
    /// <param name="location">The prefix for error messages, such as <c>"then[0]: "</c>. It's empty if the values come from the query and the header.</param>
    /// <exception cref="ProblemException">Both are specified, one is invalid, or the API key doesn't allow the lock.</exception>
    public static Lifetime? Read(HttpContext context, string? ttl, string? lease, string location)
    {
        if (ttl is null && lease is null)
            return null;
        if (ttl is not null && lease is not null)
            throw ProblemException.BadRequest($"{location}A value can have a ttl or a lease, but not both.");
        try
        {
            return ttl is not null ? ReadTtl(ttl, location) : ReadLease(context, lease!, location);
        }
        catch (ArgumentException exception)
        {
            throw ProblemException.BadRequest(exception, location);
        }
    }

    /// <summary>Executes a transaction that can write values with a lifetime.</summary>
    /// <exception cref="ProblemException">A lease is no longer valid, or its lock isn't stored together with the values.</exception>
    public static async ValueTask<TransactionReply> CommitAsync(Func<ValueTask<TransactionReply>> execute)
    {
        try
        {
            return await execute();
        }
        catch (LockLostException exception)
        {
            throw new ProblemException(StatusCodes.Status410Gone, ProblemCodes.LeaseGone, exception.Message);
        }
        catch (ArgumentException exception)
        {
            // The keys are in different hash slots of a Redis Cluster, which can't be detected earlier.
            throw ProblemException.BadRequest(exception);
        }
    }

    private static Lifetime ReadTtl(string ttl, string location)
    {
        if (!TypedDuration.TryParse(ttl, out var duration))
            throw ProblemException.BadRequest($"{location}ttl must be {TypedDuration.FormatDescription}.");
        return Lifetime.Of(duration);
    }

    private static Lifetime ReadLease(HttpContext context, string handle, string location)
    {
        var locks = context.RequestServices.GetRequiredService<ILockProvider>();
        var source = location.Length == 0 ? $"The header {LeaseHeader}" : $"{location}lease";
        var lease = LeaseEndpoints.Attach(locks, handle, $"{source} must be the handle of a lease.");
        if (!context.User.CanAccess(lease.Name.Value))
            throw ProblemException.NameNotAllowed();
        return Lifetime.Of(lease);
    }
}
