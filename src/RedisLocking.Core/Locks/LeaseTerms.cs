namespace RedisLocking.Core.Locks;

/// <summary>
/// Represents the effective lease settings: the lock's own options merged over the provider's. Most locks of a provider share one object.
/// </summary>
internal sealed record LeaseTerms(TimeSpan Ttl, TimeSpan? MaxHold, string? Owner = null, string? Session = null, bool? ReleaseInBackground = null)
{
    /// <summary>Gets the minimum hold time, which is positive, or null if a release makes the lock available immediately.</summary>
    public TimeSpan? MinHold { get; init; }

    /// <summary>Creates the settings. A TTL that exceeds the maximum hold time is reduced to that time.</summary>
    public static LeaseTerms Create(TimeSpan ttl, TimeSpan? maxHold, string? owner = null, bool? releaseInBackground = null)
    {
        var effectiveTtl = maxHold < ttl ? maxHold.Value : ttl;
        return new LeaseTerms(effectiveTtl, maxHold, owner, Session: null, releaseInBackground);
    }

    /// <summary>Merges a lock's own options over these settings.</summary>
    public LeaseTerms Override(LeaseOptions? options)
    {
        if (options is null)
            return this;

        var terms = Create(
            options.Ttl ?? Ttl,
            options.MaxHold ?? MaxHold,
            options.Owner ?? Owner,
            options.ReleaseInBackground ?? ReleaseInBackground);
        return options.MinHold > TimeSpan.Zero ? terms with { MinHold = options.MinHold } : terms;
    }

    /// <summary>
    /// Returns the part of <see cref="MinHold"/> that remains after the lock has been held for the specified time, or null if none remains.
    /// </summary>
    public TimeSpan? GetRemainingMinHold(TimeSpan held) => MinHold > held ? MinHold - held : null;
}
