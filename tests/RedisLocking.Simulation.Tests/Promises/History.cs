using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Simulation.Tests.Store;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Promises;

/// <summary>What the servers have had and lost. The guarantees make exceptions for losses, and a conflict needs an earlier state.</summary>
internal sealed class History(Run run)
{
    private readonly List<(TimeSpan At, Server Server, string Key, Entry? Entry)> _changes = [];
    private readonly List<(TimeSpan At, string Id)> _forgotten = [];
    private readonly List<(TimeSpan At, string Id)> _evicted = [];
    private readonly HashSet<string> _mayStay = [];
    private readonly HashSet<string> _queuedAgain = [];
    private readonly HashSet<(Server, string)> _released = [];
    private readonly Dictionary<string, string> _readerOfWriter = [];

    /// <summary>How often a server has lost data.</summary>
    public int Losses { get; private set; }

    /// <summary>When a server last lost a single key. No hold-off follows that.</summary>
    public TimeSpan? LastEviction { get; private set; }

    /// <summary>Changes with each write, so that checks can skip the steps without one.</summary>
    public int Version { get; private set; }

    public static bool IsLock(string key) => key[^1] == '}';

    public void OnChanged(Server server, string key, Entry? entry)
    {
        Version++;
        if (IsLock(key) || key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal))
            _changes.Add((run.Now, server, key, entry));
    }

    /// <param name="server">The server.</param>
    /// <param name="key">The key that it is about to lose. Null for all.</param>
    public void OnForgetting(Server server, string? key)
    {
        Losses++;
        LastEviction = key is null ? LastEviction : run.Now;
        _forgotten.AddRange(IdsIn(server, key).Select(id => (run.Now, id)));
        if (key is not null && IsLock(key))
            _evicted.AddRange(IdsIn(server, key).Select(id => (run.Now, id)));
    }

    /// <summary>The server has gone back to an earlier state, and may have missed releases.</summary>
    public void OnRestored(Server server)
    {
        _mayStay.UnionWith(IdsIn(server, key: null));
        foreach (var queue in server.Keys.Snapshot().Keys.Where(key => key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal)))
            _queuedAgain.UnionWith(IdsIn(server, queue));
    }

    /// <summary>Whether a promoted replica had this id in a queue.</summary>
    public bool WasQueuedAgain(string id) => _queuedAgain.Contains(id);

    public void OnCall(Server server, Call call)
    {
        if (call.Name is "Quorum/release" or "Quorum/minhold")
            _released.UnionWith(call.Ids.Select(id => (server, id.Split(' ')[0])));
        else if (call.Name == "Quorum/acquire")
            _mayStay.UnionWith(call.Ids.Select(id => id.TrimEnd('?')).Where(id => _released.Contains((server, id))));
        else if (call.Name == "Permits/downgrade")
            _readerOfWriter[call.Arguments[0]] = call.Arguments[1];
    }

    /// <summary>Whether the guarantees let this id stay for its TTL: after a failover, or as a vote that has arrived after its release.</summary>
    public bool MayStay(string id) => _mayStay.Any(stored => IsFor(stored, id));

    /// <summary>When a server last lost data that had this hold, its session, or the reader that it was becoming. Null if none did.</summary>
    public TimeSpan? ForgottenAt(Hold hold) =>
        ForgottenAt(id => IsFor(id, hold.Id) || id == hold.Session?.Id || id == _readerOfWriter.GetValueOrDefault(hold.Id));

    public TimeSpan? ForgottenAt(Func<string, bool> isWanted) => _forgotten.FindLast(loss => isWanted(loss.Id)) is { Id: not null } last ? last.At : null;

    /// <summary>Whether the key of a lock alone was deleted, after it had had this id for that long.</summary>
    public bool WasEvictedAfter(TimeSpan age, string id) => _evicted.Exists(eviction => eviction.Id == id && _changes.Exists(change =>
        change.At + age <= eviction.At && IsLock(change.Key) && IdsIn(change.Key, change.Entry).Any(held => held.Id == id)));

    /// <summary>Whether an id in Redis stands for this lease. A reader may have become an upgrade before its process knows it.</summary>
    public static bool IsFor(string stored, string leaseId) =>
        stored == leaseId
            || (leaseId[^1] == 'r' && stored.EndsWith($"u{leaseId[(leaseId.LastIndexOf('/') + 1)..^1]}", StringComparison.Ordinal) && stored[3] == leaseId[3]);

    /// <summary>The ids that held a lock at some moment from this time on.</summary>
    public IEnumerable<string> IdsSince(string name, TimeSpan since, bool withWaiters)
    {
        foreach (var server in run.Servers)
        {
            foreach (var key in (string[])[Request.KeyOf(name), Request.KeyOf(name) + (withWaiters ? LockKeys.QueueSuffix : "")])
            {
                var states = _changes.FindAll(change => change.Server == server && change.Key == key);
                foreach (var (_, _, _, entry) in states[Math.Max(states.FindLastIndex(state => state.At < since), 0)..])
                {
                    foreach (var (id, ends) in IdsIn(key, entry))
                    {
                        if (ends == Entry.Never || server.TimeOf(ends + 1) >= since)
                            yield return id;
                    }
                }
            }
        }
    }

    /// <summary>Since when Redis has shown without a break that another process waits for the lock. Null if it does not show that now.</summary>
    public TimeSpan? OthersWaitSince(string key, Process process)
    {
        // A mutex has the mark. It may lack that for a while, if its holder has found it free after a lease had expired.
        var isMutex = run.Scenario.Permits is null;
        var shown = isMutex ? key : key + LockKeys.QueueSuffix;
        return _changes.Where(change => change.Key == shown).Reverse()
            .TakeWhile(change => change.Entry is { } entry && change.Server.TimeOf(entry.Ends) > run.Now
                && (isMutex ? entry.Text!.EndsWith('+') : entry.Members.Any(place => run.ProcessOf(place.Name) != process)))
            .Min(change => (TimeSpan?)change.At);
    }

    /// <summary>The ids that hold a lock or a session on a server, or wait there.</summary>
    public static IEnumerable<string> IdsIn(Server server, string? key) => server.Keys.Snapshot()
        .Where(pair => key is null || pair.Key == key)
        .SelectMany(pair => IdsIn(pair.Key, pair.Value))
        .Where(holder => holder.Ends >= server.Keys.Now)
        .Select(holder => holder.Id);

    private static IEnumerable<(string Id, long Ends)> IdsIn(string key, Entry? entry) =>
        entry is null ? []
        : key.EndsWith(LockKeys.QueueSuffix, StringComparison.Ordinal) ? entry.Members.Select(place => (place.Name, entry.Ends))
        : entry.Holders.Where(holder => holder.Id.StartsWith("v1/", StringComparison.Ordinal));
}
