using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>
/// Checks that no call frees the lock of a released lease before its MinHold elapses. Only data loss can, or the TTL if the release never arrives.
/// </summary>
internal sealed class MinHoldWatch(Run run)
{
    private readonly List<Promise> _promises = [];

    public void OnReleasing(Tenure tenure)
    {
        // The server's clock can run 1% faster, and it counts whole milliseconds.
        foreach (var part in tenure.Parts.Where(part => part.KeepsMinHold))
            _promises.Add(new Promise(part.Entry, part.GrantedAt + (0.99 * part.MinHold!.Value) - TimeSpan.FromMilliseconds(2), part.Entry.ExpiresAt));
    }

    public void Check()
    {
        if (_promises.Count > 0)
            _promises.RemoveAll(IsOver);
    }

    private bool IsOver(Promise promise)
    {
        var id = promise.Hold.Id;
        var released = LeaseIdText.Released(promise.Hold.Id);
        if (run.Now >= promise.Ends || run.History.ForgottenAt(forgotten => forgotten == id || forgotten == released) is not null)
            return true;

        var servers = run.Servers.Count(server => server.Keys[promise.Hold.Keys.Lock]?.Holders.Any(holder => holder.Id == id || holder.Id == released) == true);
        promise.HasArrived |= Holders.GetExpiration(run, promise.Hold.Keys.Lock, released) is not null;
        if (servers > run.Servers.Length / 2)
            return false;
        if (!promise.HasArrived && run.Now >= promise.TtlEnds)
            return true;
        throw new BrokenPromiseException($"a released lock stays taken: {id} is gone, and its MinHold lasts until {promise.Ends.TotalMilliseconds:0} ms");
    }

    private sealed record Promise(LockEntry Hold, TimeSpan Ends, TimeSpan TtlEnds)
    {
        public bool HasArrived { get; set; }
    }
}
