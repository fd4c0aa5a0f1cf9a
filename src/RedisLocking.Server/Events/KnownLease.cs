namespace RedisLocking.Server.Events;

/// <summary>A lease that is held, as far as this replica knows.</summary>
/// <param name="id">The id of the lease.</param>
/// <param name="grant">The message of its grant, or what a poll has found.</param>
internal sealed class KnownLease(string id, LockEvent grant)
{
    public string Id => id;

    public string Name { get; } = grant.Name;

    public LockForm? Form { get; } = grant.Form;

    public string? Owner { get; } = grant.Owner;

    /// <summary>Null if a poll has found the lease.</summary>
    public FencingToken? Token { get; } = grant.Token;

    public DateTimeOffset HeardOf { get; } = grant.At;

    /// <summary>When the lease ends, by its grant or the last poll. Renewals since then are unknown.</summary>
    public DateTimeOffset? Expires { get; set; }

    /// <summary>Whether the service has granted it, so that a replica will report its release.</summary>
    public bool IsOfService { get; init; } = grant.Token is not null;

    /// <summary>Whether the TTL may have passed. <see cref="Expires"/> is too late by the time that the answer of the store took.</summary>
    public bool MayHaveExpiredAt(DateTimeOffset now) => Expires - HeldLeases.Settling <= now;
}
