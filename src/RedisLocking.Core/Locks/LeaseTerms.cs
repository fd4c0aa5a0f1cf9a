namespace RedisLocking.Core.Locks;

/// <summary>The effective lease settings: the lock's own options merged over the provider's. Most locks of a provider share one object.</summary>
internal sealed record LeaseTerms(TimeSpan Ttl, TimeSpan? MaxHold, string? Owner = null, string? Session = null, bool? ReleaseInBackground = null)
{
    /// <summary>Above 0, or null if a release frees the lock at once.</summary>
    public TimeSpan? MinHold { get; init; }

    /// <summary>A TTL that is longer than the longest hold is reduced to it.</summary>
    public static LeaseTerms Of(TimeSpan ttl, TimeSpan? maxHold, string? owner = null, bool? releaseInBackground = null) =>
        new(maxHold < ttl ? maxHold.Value : ttl, maxHold, owner, Session: null, releaseInBackground);

    /// <summary>Merges a lock's own options over these settings.</summary>
    public LeaseTerms Override(LeaseOptions? options)
    {
        if (options is null)
            return this;
        var terms = Of(options.Ttl ?? Ttl, options.MaxHold ?? MaxHold, options.Owner ?? Owner, options.ReleaseInBackground ?? ReleaseInBackground);
        return options.MinHold > TimeSpan.Zero ? terms with { MinHold = options.MinHold } : terms;
    }

    /// <summary>The rest of <see cref="MinHold"/> at this time after the grant. Null if there is none.</summary>
    public TimeSpan? MinHoldLeftAfter(TimeSpan held) => MinHold > held ? MinHold - held : null;
}
