using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>
/// Checks that no call frees the lock of a released lease before its MinHold elapses. Only data loss can, or the TTL if the release never arrives.
/// </summary>
internal sealed class MinHoldChecker(Run run)
{
    private readonly List<Promise> _promises = [];

    public void OnReleasing(Tenure tenure)
    {
        foreach (var part in tenure.Parts.Where(part => part.KeepsMinHold))
        {
            // The server's clock can run 1% faster, and it counts whole milliseconds.
            var minHoldEnd = part.GrantedAt + (0.99 * part.MinHold!.Value) - TimeSpan.FromMilliseconds(2);
            _promises.Add(new Promise(part.Entry, minHoldEnd, part.Entry.ExpiresAt));
        }
    }

    public void Check()
    {
        if (_promises.Count > 0)
            _promises.RemoveAll(IsOver);
    }

    private bool IsOver(Promise promise)
    {
        var id = promise.LockEntry.Id;
        var key = promise.LockEntry.Keys.Lock;
        var releasedId = LeaseIdText.ToReleasedId(id);
        if (run.Now >= promise.MinHoldEnd || run.History.GetLossTime(IsLeaseId) is not null)
            return true;

        var holdingServerCount = run.Servers.Count(server => server.Keys[key]?.Holders.Any(holder => IsLeaseId(holder.Id)) == true);
        promise.HasReleaseArrived |= HolderChecker.GetExpiration(run, key, releasedId) is not null;
        if (holdingServerCount > run.Servers.Length / 2)
            return false;
        if (!promise.HasReleaseArrived && run.Now >= promise.TtlEnd)
            return true;
        throw new BrokenPromiseException(
            $"a released lock stays taken: {id} is gone, and its MinHold lasts until {promise.MinHoldEnd.TotalMilliseconds:0} ms");

        bool IsLeaseId(string candidate) => candidate == id || candidate == releasedId;
    }

    private sealed record Promise(LockEntry LockEntry, TimeSpan MinHoldEnd, TimeSpan TtlEnd)
    {
        public bool HasReleaseArrived { get; set; }
    }
}
