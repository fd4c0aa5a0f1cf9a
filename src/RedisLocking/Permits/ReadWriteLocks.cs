using RedisLocking.Contention;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;

namespace RedisLocking.Permits;

/// <summary>The two sides of reader-writer locks, and the changes between them.</summary>
/// <remarks>
/// An upgrade has its own coordinator, and its id names the reader: <c>…/13u12</c> replaces <c>…/12r</c>. Redis replaces
/// the id in one step, so the lock is held at all times. Until this process learns of the grant, it renews and releases
/// the reader's id, and the scripts apply this to the upgrade. If the process gives up the upgrade, it becomes the reader
/// again.
/// </remarks>
internal sealed class ReadWriteLocks
{
    private readonly LockStore _store;
    private readonly RedisScript _downgrade;
    private readonly ContentionServices _services;
    private readonly LockTable _table;

    public ReadWriteLocks(LockStore store, RedisScript downgrade, ContentionServices services, LockTable table)
    {
        _downgrade = downgrade;
        _store = store;
        _services = services;
        _table = table;
        Reader = new ReadWriteKind(LockMode.Read, KindSuffix.Reader, this, store, services);
        Writer = new ReadWriteKind(LockMode.Write, KindSuffix.Writer, this, store, services);
    }

    public ScriptedKind Reader { get; }

    public ScriptedKind Writer { get; }

    /// <summary>Replaces the reader's lease by a writer's. Returns null if the upgrade was refused or the reader's lease has ended.</summary>
    public ValueTask<ILockLease?> UpgradeAsync(Hold reader, TimeSpan wait, CancellationToken cancellationToken)
    {
        var upgrade = new UpgradeKind(reader.Id, this, _store, _services);
        return _table.AcquireAsync(upgrade, reader.Keys, reader.For, wait, OnConflict.ReturnNull, cancellationToken);
    }

    /// <summary>Replaces the writer's lease by a reader's. Returns null if the writer's lease has ended.</summary>
    /// <exception cref="LockUnavailableException">
    /// Redis did not answer. If the script may have run, the writer's lease is lost, because other readers may hold the
    /// lock.
    /// </exception>
    public async Task<ILockLease?> DowngradeAsync(Hold writer)
    {
        var id = Reader.NextId(writer.For.Owner);
        var sent = TimeSpan.Zero;
        var token = await LeaseReplacement.RunAsync(
            writer,
            deadline =>
            {
                sent = _services.Host.Clock.Now;
                return DowngradeAsync(writer, id, deadline);
            },
            _store.OperationDeadline,
            "downgraded",
            () => _services.Sweep(_store, writer.Keys, id)).ConfigureAwait(false);
        return token is { } granted ? _table.Adopt(Reader, writer.Keys, writer.For, id, LeaseClock.Deadline(sent, writer.Ttl), granted) : null;
    }

    private async Task<long> DowngradeAsync(Hold writer, string readerId, TimeSpan deadline) =>
        (long)await _store.RunOnLockAsync(
            _downgrade, writer.Keys,
            [writer.Id, readerId, LeaseClock.Milliseconds(writer.Ttl), LeaseClock.Milliseconds(WaitTimes.Claim), _store.Channels], deadline).ConfigureAwait(false);

    /// <summary>Asks Redis now whether it still has the hold. If not, the hold is lost.</summary>
    /// <returns>The failure if Redis did not answer. The next renewal then finds out.</returns>
    public static async Task<StoreFailure?> ConfirmAsync(Hold hold)
    {
        try
        {
            await hold.PinAsync().ConfigureAwait(false);
            return null;
        }
        catch (StoreFailure failure)
        {
            return failure;
        }
    }
}
