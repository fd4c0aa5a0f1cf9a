using RedisLocking.Leases;

namespace RedisLocking.Simulation.Tests.World;

/// <summary>Checks that no call frees the lock of a released lease before its MinHold. Only an eviction may, or its TTL if the release never arrives.</summary>
internal sealed class MinHoldWatch(Run run)
{
    private readonly List<Promise> _promises = [];

    public void OnReleasing(Process process, RedisLease lease)
    {
        // The server's clock may be a hundredth faster, and counts whole milliseconds.
        if (lease is { KeepsMinHold: true, MinHold: { } minHold })
            _promises.Add(new Promise(process.ShortId(lease.Hold.Id), lease.GrantedAt + (0.99 * minHold) - TimeSpan.FromMilliseconds(1), lease.Hold.Until));
    }

    public void Check()
    {
        if (_promises.Count > 0)
            _promises.RemoveAll(IsOver);
    }

    private bool IsOver(Promise promise)
    {
        var released = run.Server.Released(promise.Id);
        if (run.Now >= promise.Ends || (run.Server.EvictedAt(promise.Id) ?? run.Server.EvictedAt(released)) is not null)
            return true;

        promise.HasArrived |= run.Server.EndOf(released) is not null;
        if (run.Server.EndOf(promise.HasArrived ? released : promise.Id) is not null)
            return false;
        if (!promise.HasArrived && run.Now >= promise.TtlEnds)
            return true;
        throw new BrokenPromiseException($"a released lock stays taken: {promise.Id} is gone, and its MinHold lasts until {promise.Ends.TotalMilliseconds:0} ms");
    }

    private sealed record Promise(string Id, TimeSpan Ends, TimeSpan TtlEnds)
    {
        public bool HasArrived { get; set; }
    }
}
