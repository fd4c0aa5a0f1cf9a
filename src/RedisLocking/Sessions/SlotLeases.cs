using System.Collections.Concurrent;
using System.Globalization;
using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Sessions;

/// <summary>
/// Leases that stand for a session in hash slots. A script reads only keys of its own slot, so an entry of the versioned store that is
/// to end with the session ends with the lease in its slot. Each lease is taken at its first use, and lasts as long as the session.
/// </summary>
internal sealed class SlotLeases
{
    private readonly ConcurrentDictionary<int, Lazy<Task<RedisLease?>>> _leases = new();
    private readonly ConcurrentDictionary<int, LockKeys> _keys = new();
    private readonly RedisSession _session;
    private readonly LockTable _table;
    private readonly KeySpace _keySpace;
    private readonly SessionMutexKind _kind;

    /// <param name="session">The session, which is open.</param>
    /// <param name="table">The table of its locks.</param>
    /// <param name="keySpace">The key names.</param>
    /// <param name="store">The store of ordinary mutexes.</param>
    /// <param name="services">The services that all kinds of locks share.</param>
    public SlotLeases(RedisSession session, LockTable table, KeySpace keySpace, LockStore store, ContentionServices services)
    {
        (_session, _table, _keySpace) = (session, table, keySpace);
        _kind = new SessionMutexKind(session.Lease.Kind, idSuffix: "", session.Hold, store, services, OnLost);
    }

    /// <summary>The lease in a slot. Null if it was not taken.</summary>
    public RedisLease? Find(int slot) => _leases.GetValueOrDefault(slot)?.Value is { IsCompletedSuccessfully: true } taken ? taken.Result : null;

    /// <summary>Takes the lease in a slot, unless it is taken or the session is over.</summary>
    /// <exception cref="LockUnavailableException">Redis did not answer.</exception>
    public Task TakeAsync(int slot) => _leases.GetOrAdd(slot, _ => new Lazy<Task<RedisLease?>>(() => TakeOnceAsync(slot))).Value;

    public LockKeys KeysOf(int slot) => _keys.GetOrAdd(slot, _ => _keySpace.OfSessionInSlot(NameIn(slot)));

    private async Task<RedisLease?> TakeOnceAsync(int slot)
    {
        var keys = KeysOf(slot);
        try
        {
            // An attempt that has failed may hold the key until it is swept.
            var terms = new LeaseTerms(_session.Ttl, MaxHold: null);
            return (RedisLease?)await _table.AcquireAsync(_kind, keys, terms, _kind.Store.OperationDeadline, OnConflict.ReturnNull, CancellationToken.None).ConfigureAwait(false)
                ?? throw new LockUnavailableException(keys.Name, "the session could not take its key in the hash slot of the entry");
        }
        catch (Exception failure) when (failure is ObjectDisposedException || (failure is LockUnavailableException && _session.Hold.IsOver))
        {
            return null;
        }
        catch (LockUnavailableException)
        {
            _leases.TryRemove(slot, out _);
            throw;
        }
    }

    // The entries of the session in that slot are gone, and only the end of the session tells their owner.
    private void OnLost(RedisLease lease)
    {
        _session.OnLeaseLost(lease);
        if (lease.Hold.Loss == LossCause.Refused)
            _session.Hold.Refuse();
    }

    // The name of a lock chooses its slot. One name in 16,384 has the right one.
    private LockName NameIn(int slot) => Enumerable.Range(0, int.MaxValue)
        .Select(number => new LockName(string.Create(CultureInfo.InvariantCulture, $"{_session.Lease.Name}:{number}"))).First(name => KeySpace.SlotOf(name) == slot);
}
