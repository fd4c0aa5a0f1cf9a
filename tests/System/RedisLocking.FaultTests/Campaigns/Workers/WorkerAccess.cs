using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Campaigns.Workers;

/// <summary>Describes how a worker connects to Redis.</summary>
/// <param name="ConnectionString">The connection string.</param>
/// <param name="TrustedCertificateHash">The hash of the TLS certificate to trust, if any.</param>
/// <param name="Networks">The proxy for each server, if network faults are injected.</param>
internal sealed record WorkerAccess(string ConnectionString, string? TrustedCertificateHash = null, params IReadOnlyList<TcpProxy> Networks) : IAsyncDisposable
{
    /// <summary>Gets a value indicating whether the worker sets <c>RestartHoldOff</c>.</summary>
    public bool SetsRestartHoldOff { get; init; }

    /// <summary>Gets the value of the worker's <c>ReplicaAcks</c> option.</summary>
    public int ReplicaAcks { get; init; }

    /// <summary>Returns the proxy of a single server, or the proxies of a random largest minority of a quorum.</summary>
    public IReadOnlyList<TcpProxy> PickMinority(Random random)
    {
        var networks = Networks.ToArray();
        random.Shuffle(networks);
        var minoritySize = (networks.Length - 1) / 2;
        return networks[..Math.Max(1, minoritySize)];
    }

    /// <summary>Delays the replies of all servers by the specified time.</summary>
    public void DelayReplies(TimeSpan delay)
    {
        foreach (var network in Networks)
            network.DelayToClient = delay;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var network in Networks)
            await network.DisposeAsync();
    }
}
