using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// Tracks the leases of a scope's requests that have completed before their changes were committed. The scope might acquire the same locks again, for
/// example in a retry, and the newer token must not cause those changes to be rejected.
/// </summary>
internal sealed class UncommittedLeases
{
    private readonly Dictionary<LockName, LockEntry> _entries = [];

    // The committed entries are removed whenever the count has doubled, so that a transaction with many requests takes linear time.
    private int _cleanupCount;

    public bool IsEmpty
    {
        get
        {
            lock (_entries)
                return _entries.Count == 0;
        }
    }

    /// <summary>Tracks the leases of a request for as long as any of the commits is pending.</summary>
    public void Add(IEnumerable<HeldLock> locks, IReadOnlyList<PendingCommit> commits)
    {
        lock (_entries)
        {
            if (_entries.Count >= _cleanupCount)
                RemoveCommitted();

            foreach (var held in locks)
                AddLease(held, commits);
        }
    }

    /// <summary>Sets <see cref="HeldLock.PreviousLeases"/> for each of the locks.</summary>
    public void SetPreviousLeases(IEnumerable<HeldLock> locks)
    {
        lock (_entries)
        {
            foreach (var held in locks)
                held.OnReacquired(FindPending(held.Entry.Name)?.Leases.FindAll(other => other.Entry.Token < held.Entry.Token) ?? []);
        }
    }

    private void AddLease(HeldLock held, IReadOnlyList<PendingCommit> commits)
    {
        var previous = FindPending(held.Entry.Name) ?? new LockEntry([], []);
        foreach (var replaced in previous.Leases.Where(static other => other.HasSuccessor))
            replaced.OnReplaced();

        // The commits of a replaced lease remain, because they now depend on its successor.
        var leases = previous.Leases.Where(other => !other.HasSuccessor && other != held).Append(held);
        List<PendingCommit> pendingCommits = [];
        foreach (var commit in previous.Commits.Concat(commits))
        {
            if (commit.IsPending && !pendingCommits.Exists(commit.IsSameAs))
                pendingCommits.Add(commit);
        }

        _entries[held.Entry.Name] = new LockEntry([.. leases], pendingCommits);
    }

    private LockEntry? FindPending(LockName name) => _entries.GetValueOrDefault(name) is { IsPending: true } entry ? entry : null;

    private void RemoveCommitted()
    {
        foreach (var (name, entry) in _entries)
        {
            if (!entry.IsPending)
                _entries.Remove(name);
        }

        _cleanupCount = 2 * _entries.Count;
    }

    private sealed record LockEntry(List<HeldLock> Leases, List<PendingCommit> Commits)
    {
        public bool IsPending => Commits.Exists(static commit => commit.IsPending);
    }
}
