namespace RedisLocking.Connections;

/// <summary>
/// Whether a call must keep its keys in one hash slot, which decides the layout of the keys. A Cluster demands that, and so does a
/// sharded service that looks like one server. The engine calls both a Cluster.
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

    /// <summary>Called when a server that had no hash slots turns out to have them.</summary>
    public Action? OnGainedSlots { get; set; }

    /// <summary>Whether the server has answered the question.</summary>
    public bool IsKnown => _known is not Mode.Unknown;

    /// <summary>Whether the server is certainly not a Cluster. Until it has answered, both properties are false.</summary>
    public bool IsKnownToBeNoCluster => _known is Mode.No;

    public bool IsKnownToBeCluster => _known is Mode.Yes or Mode.ByTag;

    /// <summary>Whether the server places keys by a hash of its own, so that only keys with equal hash tags are certainly together.</summary>
    public bool NeedsEqualTags => _known is Mode.ByTag;

    /// <summary>Whether <see cref="AskAgain"/> was called since the last question.</summary>
    public bool HasQuestion => _asksAgain;

    public void Learn(bool isCluster, bool needsEqualTags = false)
    {
        if (Interlocked.Exchange(ref _known, !isCluster ? Mode.No : needsEqualTags ? Mode.ByTag : Mode.Yes) is Mode.No && isCluster)
            OnGainedSlots?.Invoke();
    }

    /// <summary>The server may be another one.</summary>
    public void AskAgain() => _asksAgain = true;

    /// <summary>Whether the caller must ask again. Until the answer comes, the last one is used.</summary>
    public bool TakeQuestion() => Interlocked.Exchange(ref _asksAgain, false);
}
