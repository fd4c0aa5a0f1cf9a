namespace RedisLocking.Connections;

/// <summary>
/// Tracks whether all keys of a call must be in one hash slot, which determines the key layout. Redis Cluster requires this, and so does a
/// sharded service that appears to be a single server. The engine refers to both as a Cluster.
/// </summary>
internal sealed class ClusterDetection
{
    private volatile Mode _known;
    private volatile bool _asksAgain;

    private enum Mode
    {
        Unknown,
        No,
        Yes,
        ByTag,
    }

    /// <summary>Gets or sets the callback for when a server that had no hash slots is found to have them.</summary>
    public Action? OnGainedSlots { get; set; }

    /// <summary>Gets whether the detection has completed at least once.</summary>
    public bool IsKnown => _known is not Mode.Unknown;

    /// <summary>Gets whether the server is known not to be a Cluster. This is false until the detection completes.</summary>
    public bool IsKnownToBeNoCluster => _known is Mode.No;

    public bool IsKnownToBeCluster => _known is Mode.Yes or Mode.ByTag;

    /// <summary>Gets whether the server uses its own hash function, so that only keys with equal hash tags are guaranteed to be together.</summary>
    public bool NeedsEqualTags => _known is Mode.ByTag;

    /// <summary>Gets whether <see cref="AskAgain"/> was called since the last detection started.</summary>
    public bool HasQuestion => _asksAgain;

    public void Learn(bool isCluster, bool needsEqualTags = false)
    {
        var mode = (isCluster, needsEqualTags) switch
        {
            (false, _) => Mode.No,
            (true, true) => Mode.ByTag,
            (true, false) => Mode.Yes,
        };
        var previous = Interlocked.Exchange(ref _known, mode);
        if (previous is Mode.No && isCluster)
            OnGainedSlots?.Invoke();
    }

    /// <summary>Requests a new detection, because the client might be connected to a different server now.</summary>
    public void AskAgain() => _asksAgain = true;

    /// <summary>Clears the request, and returns whether the caller must run a new detection. The previous result applies until it completes.</summary>
    public bool TakeQuestion() => Interlocked.Exchange(ref _asksAgain, false);
}
