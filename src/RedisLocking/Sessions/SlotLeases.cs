using System.Collections.Concurrent;
using System.Globalization;
using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>
/// Manages the leases that represent a session in other hash slots. An entry of the versioned store can expire together with a session, but a script
/// can't read the session's key from the entry's slot. The session therefore holds an additional lease in that slot, and the entry is tied to that
/// lease. Each lease is acquired on first use, and is held for the lifetime of the session.
/// </summary>
internal sealed class SlotLeases
{
    private readonly ConcurrentDictionary<int, Lazy<Task<RedisLease?>>> _leases = new();
    private readonly ConcurrentDictionary<int, LockKeys> _keys = new();
    private readonly RedisSession _session;
    private readonly LockTable _table;
    private readonly KeySpace _keySpace;
    private readonly SessionMutexKind _kind;

    /// <summary>Initializes a new instance of the <see cref="SlotLeases"/> class.</summary>
    /// <param name="session">The session, which must be open.</param>
    /// <param name="table">The session's lock table.</param>
    /// <param name="keySpace">Creates the Redis keys.</param>
    /// <param name="store">The store for regular mutexes.</param>
    /// <param name="services">The services that all lock types share.</param>
    public SlotLeases(RedisSession session, LockTable table, KeySpace keySpace, LockStore store, AcquisitionServices services)
    {
        _session = session;
        _table = table;
        _keySpace = keySpace;
        _kind = new SessionMutexKind(session.Lease.Kind, idSuffix: "", session.Entry, store, services, OnLost);
    }

    /// <summary>Returns the lease in a slot, or null if it hasn't been acquired.</summary>
    public RedisLease? Find(int slot)
    {
        var acquisition = _leases.GetValueOrDefault(slot)?.Value;
        return acquisition is { IsCompletedSuccessfully: true } ? acquisition.Result : null;
    }

    /// <summary>Acquires the lease in a slot, unless it's already acquired or the session is over.</summary>
    /// <exception cref="LockUnavailableException">Redis didn't respond.</exception>
    public Task AcquireAsync(int slot)
    {
        var acquisition = _leases.GetOrAdd(slot, _ => new Lazy<Task<RedisLease?>>(() => AcquireCoreAsync(slot)));
        return acquisition.Value;
    }

    /// <summary>Returns the keys of the lock that represents the session in a slot.</summary>
    public LockKeys GetKeys(int slot) => _keys.GetOrAdd(slot, _ => _keySpace.ForSessionInSlot(FindNameInSlot(slot)));

    private async Task<RedisLease?> AcquireCoreAsync(int slot)
    {
        var keys = GetKeys(slot);
        try
        {
            // Allow a wait, because a previous attempt that failed might still hold the key until the background cleanup removes it.
            var terms = new LeaseTerms(_session.Ttl, MaxHold: null);
            var wait = _kind.Store.OperationDeadline;
            var lease = await _table.AcquireAsync(_kind, keys, terms, wait, OnConflict.ReturnNull, CancellationToken.None).ConfigureAwait(false);
            if (lease is null)
                throw new LockUnavailableException(keys.Name, "the session could not acquire its key in the hash slot of the entry");

            return (RedisLease)lease;
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
        catch (LockUnavailableException) when (_session.Entry.IsInvalid)
        {
            return null;
        }
        catch (LockUnavailableException)
        {
            // Forget the failed acquisition, so that the next call tries again.
            _leases.TryRemove(slot, out _);
            throw;
        }
    }

    // If Redis no longer has a slot's lease, the session's store entries in that slot are gone. The only way to notify their owner is to mark the
    // whole session as lost.
    private void OnLost(RedisLease lease)
    {
        _session.OnLeaseLost(lease);
        if (lease.Entry.Loss == LossCause.Rejected)
            _session.Entry.OnMissingInRedis();
    }

    // A lock's name determines its slot, so try names until one matches. On average, one in 16,384 does.
    private LockName FindNameInSlot(int slot) => Enumerable.Range(0, int.MaxValue)
        .Select(number => new LockName(string.Create(CultureInfo.InvariantCulture, $"{_session.Lease.Name}:{number}")))
        .First(name => KeySpace.GetSlot(name) == slot);
}
