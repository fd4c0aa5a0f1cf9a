using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.Store;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>
/// Records the states of the servers and the data that they lost. The guarantees have exceptions for data loss, and validating a conflict requires
/// past states.
/// </summary>
internal sealed class History(Run run)
{
    private readonly List<Change> _changes = [];
    private readonly List<(TimeSpan At, string Id)> _lostIds = [];
    private readonly List<(TimeSpan At, string Id)> _evicted = [];
    private readonly HashSet<string> _idsThatMayRemain = [];
    private readonly HashSet<string> _queuedAgain = [];
    private readonly HashSet<(Server, string)> _releasedVotes = [];
    private readonly Dictionary<string, string> _readerOfWriter = [];

    /// <summary>Gets the number of times that a server has lost data.</summary>
    public int LossCount { get; private set; }

    /// <summary>Gets the time when a server last lost a single key. Such a loss doesn't start a hold-off.</summary>
    public TimeSpan? LastEviction { get; private set; }

    /// <summary>Gets a number that changes with each write, so that checks can skip steps without a write.</summary>
    public int Version { get; private set; }

    /// <summary>Determines whether the key belongs to a lock itself, such as <c>locks:{order:1}</c>. Related keys have a suffix after the brace.</summary>
    public static bool IsLock(string key) => key[^1] == '}';

    public void OnChanged(Server server, string key, KeyEntry? entry)
    {
        Version++;
        if (IsLock(key) || key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal))
            _changes.Add(new Change(run.Now, server, key, entry));
    }

    /// <summary>Records the IDs that a server is about to lose.</summary>
    /// <param name="server">The server.</param>
    /// <param name="key">The key that is about to be lost, or null for all keys.</param>
    public void OnLosingData(Server server, string? key)
    {
        LossCount++;
        if (key is not null)
            LastEviction = run.Now;
        _lostIds.AddRange(GetIds(server, key).Select(id => (run.Now, id)));
        if (key is not null && IsLock(key))
            _evicted.AddRange(GetIds(server, key).Select(id => (run.Now, id)));
    }

    /// <summary>Records that a server has reverted to an earlier state and might have missed releases.</summary>
    public void OnRestored(Server server)
    {
        _idsThatMayRemain.UnionWith(GetIds(server, key: null));
        foreach (var queue in server.Keys.Snapshot().Keys.Where(key => key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal)))
            _queuedAgain.UnionWith(GetIds(server, queue));
    }

    /// <summary>Returns whether a promoted replica had the ID in a queue.</summary>
    public bool WasQueuedAgain(string id) => _queuedAgain.Contains(id);

    /// <summary>Records the votes that a quorum server receives after their release, and the reader that each downgrade creates.</summary>
    public void OnCall(Server server, Call call)
    {
        switch (call.Name)
        {
            case "Quorum/release" or "Quorum/minhold":
                // An argument of minhold has the form "ID REPLACEMENT_ID MILLISECONDS".
                _releasedVotes.UnionWith(call.Ids.Select(argument => (server, argument.Split(' ')[0])));
                break;
            case "Quorum/acquire":
                var lateVotes = call.Ids.Select(SimulatedLeaseId.FromArgument).Where(id => _releasedVotes.Contains((server, id)));
                _idsThatMayRemain.UnionWith(lateVotes);
                break;
            case "Permits/downgrade":
                _readerOfWriter[call.Arguments[0]] = call.Arguments[1];
                break;
        }
    }

    /// <summary>
    /// Returns whether the guarantees allow the ID to remain for its TTL, either after a failover or as a vote that arrived after its release.
    /// </summary>
    public bool MayRemain(string id) => _idsThatMayRemain.Any(stored => SimulatedLeaseId.RepresentsLease(stored, id));

    /// <summary>Returns when a server last lost the entry, its session, or the reader that it was being downgraded to, or null if none did.</summary>
    public TimeSpan? GetLossTime(LockEntry lockEntry)
    {
        var readerId = _readerOfWriter.GetValueOrDefault(lockEntry.Id);
        return GetLossTime(id => SimulatedLeaseId.RepresentsLease(id, lockEntry.Id) || id == lockEntry.Session?.Id || id == readerId);
    }

    public TimeSpan? GetLossTime(Func<string, bool> matchesId)
    {
        var index = _lostIds.FindLastIndex(loss => matchesId(loss.Id));
        return index >= 0 ? _lostIds[index].At : null;
    }

    /// <summary>Returns whether a lock key was evicted after it had contained the ID for at least the specified time.</summary>
    public bool WasEvictedAfter(TimeSpan age, string id) => _evicted.Exists(eviction => eviction.Id == id && WasHolderBy(eviction.At - age, id));

    /// <summary>Returns the IDs that held a lock, or optionally waited for it, at any moment since the specified time.</summary>
    public IEnumerable<string> GetIdsSince(string name, TimeSpan since, bool withWaiters)
    {
        var lockKey = Request.GetKey(name);
        string[] keys = withWaiters ? [lockKey, lockKey + LockKeys.QueueSuffix] : [lockKey];
        return run.Servers.SelectMany(server => keys.SelectMany(key => GetIdsInKeySince(server, key, since)));
    }

    /// <summary>
    /// Returns the time since which Redis has continuously shown that another process is waiting for the lock, or null if it doesn't show that now.
    /// </summary>
    public TimeSpan? GetOtherWaiterSince(string key, Process process)
    {
        // A mutex shows waiters with a marker. The marker can be missing for a while if the holder found the lock free after a lease expired.
        var isMutex = run.Scenario.Permits is null;
        var watchedKey = isMutex ? key : key + LockKeys.QueueSuffix;
        return _changes
            .Where(change => change.Key == watchedKey)
            .Reverse()
            .TakeWhile(change => ShowsOtherWaiter(change.Server, change.Value))
            .Min(change => (TimeSpan?)change.At);

        bool ShowsOtherWaiter(Server server, KeyEntry? entry)
        {
            if (entry is null || server.ToProcessTime(entry.ExpiresAt) <= run.Now)
                return false;
            return isMutex ? entry.Text!.EndsWith(KeyEntry.WaiterMarker) : entry.Members.Any(member => run.GetProcess(member.Name) != process);
        }
    }

    /// <summary>Returns the IDs of the holders, sessions, and waiters in a key, or in all keys if <paramref name="key"/> is null.</summary>
    public static IEnumerable<string> GetIds(Server server, string? key) => server.Keys.Snapshot()
        .Where(pair => key is null || pair.Key == key)
        .SelectMany(pair => GetIds(pair.Key, pair.Value))
        .Where(holder => holder.ExpiresAt >= server.Keys.Now)
        .Select(holder => holder.Id);

    private static IEnumerable<(string Id, long ExpiresAt)> GetIds(string key, KeyEntry? entry)
    {
        if (entry is null)
            return [];
        if (key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal))
            return entry.Members.Select(member => (member.Name, entry.ExpiresAt));
        return entry.Holders.Where(holder => SimulatedLeaseId.HasPrefix(holder.Id));
    }

    private bool WasHolderBy(TimeSpan time, string id) => _changes
        .Where(change => change.At <= time && IsLock(change.Key))
        .SelectMany(change => GetIds(change.Key, change.Value))
        .Any(holder => holder.Id == id);

    private IEnumerable<string> GetIdsInKeySince(Server server, string key, TimeSpan since)
    {
        // Include the last change before that time, because its value was still current then.
        var changes = _changes.FindAll(change => change.Server == server && change.Key == key);
        var firstRelevant = Math.Max(changes.FindLastIndex(change => change.At < since), 0);
        return changes
            .Skip(firstRelevant)
            .SelectMany(change => GetIds(key, change.Value))
            .Where(holder => holder.ExpiresAt == KeyEntry.Never || server.ToProcessTime(holder.ExpiresAt + 1) >= since)
            .Select(holder => holder.Id);
    }

    /// <summary>Represents a write to the key of a lock or its queue. The value is null if the key was deleted.</summary>
    private readonly record struct Change(TimeSpan At, Server Server, string Key, KeyEntry? Value);
}
