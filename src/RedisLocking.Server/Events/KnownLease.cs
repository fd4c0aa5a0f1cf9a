namespace RedisLocking.Server.Events;

/// <summary>Represents a lease that this service instance considers held.</summary>
/// <param name="id">The ID of the lease.</param>
/// <param name="acquisition">The acquisition event, from the message of a service instance or from a poll of the store.</param>
internal sealed class KnownLease(string id, LockEvent acquisition)
{
    public string Id => id;

    public string Name { get; } = acquisition.Name;

    public LockForm? Form { get; } = acquisition.Form;

    public string? Owner { get; } = acquisition.Owner;

    /// <summary>Gets the fencing token, or null if the lease was found by a poll.</summary>
    public FencingToken? Token { get; } = acquisition.Token;

    public DateTimeOffset DiscoveredAt { get; } = acquisition.At;

    /// <summary>Gets or sets the expiration time according to the acquisition or the last poll. Later renewals aren't reflected.</summary>
    public DateTimeOffset? ExpiresAt { get; set; }

    /// <summary>Gets or sets a value indicating whether the observers have received the acquisition.</summary>
    public bool IsReported { get; set; } = true;

    /// <summary>
    /// Gets a value indicating whether the lease was acquired through the service, in which case a service instance is expected to report its release. The
    /// value is also true for every lease that the first poll finds, because their origin is unknown.
    /// </summary>
    public bool IsFromService { get; init; } = acquisition.Token is not null;

    /// <summary>
    /// Determines whether the lease might have expired. The check allows a margin, because <see cref="ExpiresAt"/> is calculated when the store's reply
    /// arrives and is therefore slightly later than the actual expiration.
    /// </summary>
    public bool MayHaveExpiredAt(DateTimeOffset now) => ExpiresAt - LeaseEventMerger.MaxMessageDelay <= now;
}
