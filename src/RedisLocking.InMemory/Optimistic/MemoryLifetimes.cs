using RedisLocking.Leases;

namespace RedisLocking.Optimistic;

/// <summary>
/// The ends of entries with a lifetime. As in Redis (see <c>Lifetimes/remove.lua</c>), each call first removes the entries whose
/// time is over, like a transaction that deletes them. Entries of a lease are removed when it ends.
/// </summary>
internal sealed class MemoryLifetimes(MemoryEntries committed, Lock gate, Func<long> now)
{
    private readonly Dictionary<string, MemoryEnd> _ends = new(StringComparer.Ordinal);
    private readonly HashSet<IEnding> _followed = [];

    /// <summary>How long it takes until the next entry ends at a time. Null if there is none. Call with the gate held.</summary>
    public TimeSpan? NextEnd_NeedsGate(long time) =>
        _ends.Values.Min(end => end.Time) is { } next ? TimeSpan.FromMicroseconds(Math.Max(next - time, 1)) : null;

    /// <summary>When an entry ends. Null if it does not end at a time. Call with the gate held.</summary>
    public long? EndTime_NeedsGate(string key) => _ends.GetValueOrDefault(key)?.Time;

    /// <summary>Sets when an entry ends. Null if it does not. Call with the gate held.</summary>
    public void Set_NeedsGate(string key, MemoryEnd? end)
    {
        if (end is null)
            _ends.Remove(key);
        else
            _ends[key] = end;
    }

    /// <summary>Removes the entries whose time is over. Call with the gate held, before anything is read.</summary>
    public void RemoveEnded_NeedsGate(MemoryHistory history, long time)
    {
        Remove_NeedsGate(history, [.. _ends.Where(one => one.Value.Time <= time).Select(one => one.Key)], time);
    }

    /// <summary>Removes the entries of leases and sessions when these end. Call without a gate, after the entries were written.</summary>
    public void Follow(MemoryHistory history, IEnumerable<IEnding> owners)
    {
        foreach (var owner in owners)
        {
            lock (gate)
            {
                if (!_followed.Add(owner))
                    continue;
            }

            owner.WhenEnded(() => RemoveOf(history, owner));
            if (owner.HasEnded)
                RemoveOf(history, owner);
        }
    }

    private void RemoveOf(MemoryHistory history, IEnding owner)
    {
        var time = now();
        lock (gate)
        {
            _followed.Remove(owner);
            RemoveEnded_NeedsGate(history, time);
            Remove_NeedsGate(history, [.. _ends.Where(one => one.Value.Owner == owner).Select(one => one.Key)], time);
        }
    }

    private void Remove_NeedsGate(MemoryHistory history, IReadOnlyList<string> keys, long time)
    {
        foreach (var some in keys.Chunk(StoreLimits.MaxOperations))
        {
            var step = new MemoryStep(committed, history, this, new HashSet<InMemoryLease>(), new Dictionary<Lifetime, IEnding>(), time);
            step.Commit(step.Execute(new TransactionRequest([], [.. some.Select(Operation.Delete)], [])));
        }
    }
}

/// <summary>When an entry ends: at a time in microseconds since 1970, or with a lease or a session.</summary>
internal sealed record MemoryEnd(long? Time, IEnding? Owner);
