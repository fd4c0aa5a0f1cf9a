namespace RedisLocking.Connections;

/// <summary>
/// Stores whether the server requires all keys of a call to be in one hash slot, which determines the key layout. Redis Cluster requires this, and
/// so does a sharded service that appears to be a single server. This library refers to both as a Cluster.
/// </summary>
internal sealed class ClusterDetection
{
    private volatile Mode _mode;
    private volatile bool _isRefreshRequested;

    private enum Mode
    {
        Unknown,
        Standalone,
        Cluster,
        ClusterWithEqualTags,
    }

    /// <summary>Gets or sets the callback that runs when a server that was detected as standalone is later detected as a Cluster.</summary>
    public Action? OnGainedSlots { get; set; }

    /// <summary>Gets a value indicating whether the detection has completed at least once.</summary>
    public bool IsKnown => _mode is not Mode.Unknown;

    /// <summary>Gets a value indicating whether the server is known not to be a Cluster. This is false until the detection completes.</summary>
    public bool IsKnownToBeStandalone => _mode is Mode.Standalone;

    public bool IsKnownToBeCluster => _mode is Mode.Cluster or Mode.ClusterWithEqualTags;

    /// <summary>
    /// Gets a value indicating whether the server uses a different hash function than Redis Cluster. Keys are then guaranteed to be in the same
    /// slot only if they have identical hash tags.
    /// </summary>
    public bool NeedsEqualTags => _mode is Mode.ClusterWithEqualTags;

    /// <summary>Gets a value indicating whether <see cref="RequestRefresh"/> was called since the last detection started.</summary>
    public bool IsRefreshRequested => _isRefreshRequested;

    public void SetResult(bool isCluster, bool needsEqualTags = false)
    {
        var mode = (isCluster, needsEqualTags) switch
        {
            (false, _) => Mode.Standalone,
            (true, true) => Mode.ClusterWithEqualTags,
            (true, false) => Mode.Cluster,
        };
        var previous = Interlocked.Exchange(ref _mode, mode);
        if (previous is Mode.Standalone && isCluster)
            OnGainedSlots?.Invoke();
    }

    /// <summary>Requests a new detection, because the client might be connected to a different server now.</summary>
    public void RequestRefresh() => _isRefreshRequested = true;

    /// <summary>Clears the request, and returns whether the caller must run a new detection. The previous result applies until it completes.</summary>
    public bool TakeRefreshRequest() => Interlocked.Exchange(ref _isRefreshRequested, false);
}
