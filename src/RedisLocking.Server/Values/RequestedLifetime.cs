using RedisLocking.Core.Text;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Leases;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>The lifetime of a value, as a request names it: a time, or the handle of a lease.</summary>
internal static class RequestedLifetime
{
    /// <summary>The header with the handle. It is not in the query, because a handle is a secret.</summary>
    public const string LeaseHeader = "RedisLocking-Lease";

    /// <summary>The lifetime of the value in the body of a request.</summary>
    /// <inheritdoc cref="Read(HttpContext, string?, string?, string)"/>
    public static Lifetime? Read(HttpContext context, string? ttl)
    {
        // A client or a proxy may join repeated headers with commas, as this does. No handle has one.
        string? lease = context.Request.Headers[LeaseHeader];
        return lease?.Contains(',', StringComparison.Ordinal) == true
            ? throw ProblemException.BadRequest($"Send the header {LeaseHeader} only once. A value ends with one lease.")
            : Read(context, ttl, lease, "");
    }

    /// <summary>Returns null if the value stays until it is deleted.</summary>
    /// <param name="context">The request.</param>
    /// <param name="ttl">The time.</param>
    /// <param name="lease">The handle.</param>
    /// <param name="where">The place of both in the request, for a message.</param>
    /// <exception cref="ProblemException">There are both, one is invalid, or the API key does not allow the lock.</exception>
    public static Lifetime? Read(HttpContext context, string? ttl, string? lease, string where)
    {
        if (ttl is null && lease is null)
            return null;
        if (ttl is not null && lease is not null)
            throw ProblemException.BadRequest($"{where}A value ends after its ttl, or with a lease, and not with both.");
        try
        {
            if (ttl is not null)
                return TypedDuration.TryParse(ttl, out var duration) ? Lifetime.Of(duration) : throw ProblemException.BadRequest($"{where}ttl must be {TypedDuration.Form}.");
            var place = where.Length == 0 ? $"The header {LeaseHeader}" : $"{where}lease";
            var found = LeaseEndpoints.Find(context.RequestServices.GetRequiredService<ILockProvider>(), lease!, $"{place} must be the handle of a lease.");
            return context.User.MayUse(found.Name.Value) ? Lifetime.Of(found) : throw ProblemException.OtherPrefix();
        }
        catch (ArgumentException mistake)
        {
            throw ProblemException.BadRequest(mistake, where);
        }
    }

    /// <summary>Executes a transaction that may write values with a lifetime.</summary>
    /// <exception cref="ProblemException">A lease has ended, or its lock is not where the values are.</exception>
    public static async ValueTask<TransactionReply> CommitAsync(Func<ValueTask<TransactionReply>> execute)
    {
        try
        {
            return await execute();
        }
        catch (LockLostException ended)
        {
            throw new ProblemException(StatusCodes.Status410Gone, ProblemCodes.LeaseGone, ended.Message);
        }
        catch (ArgumentException apart)
        {
            // The keys are in two hash slots of a Cluster. This is known only now.
            throw ProblemException.BadRequest(apart);
        }
    }
}
