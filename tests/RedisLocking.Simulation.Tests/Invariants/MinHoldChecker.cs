using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>
/// Checks that no call frees the lock of a released lease before its MinHold elapses. Only data loss can, or the TTL if the release never arrives.
/// </summary>
internal sealed class MinHoldChecker(Run run)
{
    private readonly List<ActiveMinHold> _active = [];

    public void OnReleasing(Tenure tenure)
    {
        foreach (var part in tenure.Parts.Where(part => part.KeepsMinHold))
        {
            // The server's clock can run 1% faster, and it counts whole milliseconds.
            var minHoldEnd = part.GrantedAt + (0.99 * part.MinHold!.Value) - TimeSpan.FromMilliseconds(2);
            _active.Add(new ActiveMinHold(part.Entry, minHoldEnd, part.Entry.ExpiresAt));
        }
    }

    public void Check()
    {
        foreach (var minHold in _active.ToArray())
        {
            if (run.Now >= minHold.MinHoldEnd || run.History.GetLossTime(minHold.MatchesId) is not null)
                _active.Remove(minHold);
            else
                CheckIsStillHeld(minHold);
        }
    }

    private void CheckIsStillHeld(ActiveMinHold minHold)
    {
        var key = minHold.LockEntry.Keys.Lock;
        var holdingServerCount = run.Servers.Count(server => server.Keys[key]?.Holders.Any(holder => minHold.MatchesId(holder.Id)) == true);
        minHold.HasReleaseArrived |= HolderChecker.GetExpiration(run, key, minHold.ReleasedId) is not null;
        if (holdingServerCount > run.Servers.Length / 2)
            return;

        var hasExpiredBeforeRelease = !minHold.HasReleaseArrived && run.Now >= minHold.TtlEnd;
        if (!hasExpiredBeforeRelease)
        {
            throw new InvariantViolationException(
                $"a lock remains held for its MinHold: Redis no longer has {minHold.LockEntry.Id}, "
                + $"whose MinHold lasts until {minHold.MinHoldEnd.TotalMilliseconds:0} ms");
        }

        _active.Remove(minHold);
    }

    private sealed record ActiveMinHold(LockEntry LockEntry, TimeSpan MinHoldEnd, TimeSpan TtlEnd)
    {
        /// <summary>Gets the ID that replaces the lease ID in Redis when the release arrives.</summary>
        public string ReleasedId => LeaseIdText.ToReleasedId(LockEntry.Id);

        public bool HasReleaseArrived { get; set; }

        public bool MatchesId(string id) => id == LockEntry.Id || id == ReleasedId;
    }
}
