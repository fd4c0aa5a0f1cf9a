using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.Store;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>
/// Records the states of the servers and the data that they lost. The guarantees have exceptions for data loss, and validating a conflict requires
/// past states.
/// </summary>
internal sealed class History(Run run)
{
    private readonly List<(TimeSpan At, Server Server, string Key, Entry? Entry)> _changes = [];
    private readonly List<(TimeSpan At, string Id)> _lostIds = [];
    private readonly List<(TimeSpan At, string Id)> _evicted = [];
    private readonly HashSet<string> _idsThatMayRemain = [];
    private readonly HashSet<string> _queuedAgain = [];
    private readonly HashSet<(Server, string)> _released = [];
    private readonly Dictionary<string, string> _readerOfWriter = [];

    /// <summary>Gets the number of times that a server has lost data.</summary>
    public int LossCount { get; private set; }

    /// <summary>Gets the time when a server last lost a single key. Such a loss doesn't start a hold-off.</summary>
    public TimeSpan? LastEviction { get; private set; }

    /// <summary>Gets a number that changes with each write, so that checks can skip steps without a write.</summary>
    public int Version { get; private set; }

    public static bool IsLock(string key) => key[^1] == '}';

    public void OnChanged(Server server, string key, Entry? entry)
    {
        Version++;
        if (IsLock(key) || key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal))
            _changes.Add((run.Now, server, key, entry));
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

    public void OnCall(Server server, Call call)
    {
        if (call.Name is "Quorum/release" or "Quorum/minhold")
            _released.UnionWith(call.Ids.Select(id => (server, id.Split(' ')[0])));
        else if (call.Name == "Quorum/acquire")
            _idsThatMayRemain.UnionWith(call.Ids.Select(id => id.TrimEnd('?')).Where(id => _released.Contains((server, id))));
        else if (call.Name == "Permits/downgrade")
            _readerOfWriter[call.Arguments[0]] = call.Arguments[1];
    }

    /// <summary>
    /// Returns whether the guarantees allow the ID to remain for its TTL, either after a failover or as a vote that arrived after its release.
    /// </summary>
    public bool MayRemain(string id) => _idsThatMayRemain.Any(stored => RepresentsLease(stored, id));

    /// <summary>Returns when a server last lost the entry, its session, or the reader that it was being downgraded to, or null if none did.</summary>
    public TimeSpan? GetLossTime(LockEntry lockEntry) =>
        GetLossTime(id => RepresentsLease(id, lockEntry.Id) || id == lockEntry.Session?.Id || id == _readerOfWriter.GetValueOrDefault(lockEntry.Id));

    public TimeSpan? GetLossTime(Func<string, bool> matchesId)
    {
        var index = _lostIds.FindLastIndex(loss => matchesId(loss.Id));
        return index >= 0 ? _lostIds[index].At : null;
    }

    /// <summary>Returns whether a lock key was evicted after it had contained the ID for at least the specified time.</summary>
    public bool WasEvictedAfter(TimeSpan age, string id) => _evicted.Exists(eviction => eviction.Id == id && _changes.Exists(change =>
        change.At + age <= eviction.At && IsLock(change.Key) && GetIds(change.Key, change.Entry).Any(held => held.Id == id)));

    /// <summary>Returns whether a stored ID represents the lease. Redis can replace a reader with its upgrade before the process is notified.</summary>
    public static bool RepresentsLease(string stored, string leaseId)
    {
        if (stored == leaseId)
            return true;
        if (leaseId[^1] != 'r')
            return false;

        // The ID of an upgrade ends with "u" and the number of its reader. The character after "v1/" is the name of the process.
        var readerNumber = leaseId[(leaseId.LastIndexOf('/') + 1)..^1];
        return stored.EndsWith($"u{readerNumber}", StringComparison.Ordinal) && stored["v1/".Length] == leaseId["v1/".Length];
    }

    /// <summary>Returns the IDs that held a lock at any moment since the specified time.</summary>
    public IEnumerable<string> GetIdsSince(string name, TimeSpan since, bool withWaiters)
    {
        foreach (var server in run.Servers)
        {
            foreach (var key in (string[])[Request.GetKey(name), Request.GetKey(name) + (withWaiters ? LockKeys.QueueSuffix : "")])
            {
                var states = _changes.FindAll(change => change.Server == server && change.Key == key);
                var firstRelevant = Math.Max(states.FindLastIndex(state => state.At < since), 0);
                foreach (var (_, _, _, entry) in states[firstRelevant..])
                {
                    foreach (var (id, ends) in GetIds(key, entry))
                    {
                        if (ends == Entry.Never || server.ToProcessTime(ends + 1) >= since)
                            yield return id;
                    }
                }
            }
        }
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
            .TakeWhile(change => ShowsOtherWaiter(change.Server, change.Entry))
            .Min(change => (TimeSpan?)change.At);

        bool ShowsOtherWaiter(Server server, Entry? entry)
        {
            if (entry is null || server.ToProcessTime(entry.Ends) <= run.Now)
                return false;
            return isMutex ? entry.Text!.EndsWith('+') : entry.Members.Any(member => run.GetProcess(member.Name) != process);
        }
    }

    /// <summary>Returns the IDs of the holders, sessions, and waiters in a key, or in all keys if <paramref name="key"/> is null.</summary>
    public static IEnumerable<string> GetIds(Server server, string? key) => server.Keys.Snapshot()
        .Where(pair => key is null || pair.Key == key)
        .SelectMany(pair => GetIds(pair.Key, pair.Value))
        .Where(holder => holder.Ends >= server.Keys.Now)
        .Select(holder => holder.Id);

    private static IEnumerable<(string Id, long Ends)> GetIds(string key, Entry? entry)
    {
        if (entry is null)
            return [];
        if (key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal))
            return entry.Members.Select(member => (member.Name, entry.Ends));
        return entry.Holders.Where(holder => holder.Id.StartsWith("v1/", StringComparison.Ordinal));
    }
}
