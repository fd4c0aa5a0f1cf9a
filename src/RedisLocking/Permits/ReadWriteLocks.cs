using RedisLocking.Acquisition;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Leases;
using RedisLocking.Scripting;

namespace RedisLocking.Permits;

/// <summary>Provides the two sides of reader-writer locks, and upgrades and downgrades between them.</summary>
/// <remarks>
/// An upgrade waits separately from the other callers in this process, and its lease ID includes the number of the read lease that it replaces. For
/// example, <c>…/13u12</c> replaces <c>…/12r</c>. Redis replaces the ID atomically, so the lock is held at all times. Until this process receives the
/// result, it still uses the reader's ID for renewals and releases, and the scripts apply those calls to the upgraded lease. If the process abandons
/// the upgrade, Redis restores the read lease.
/// </remarks>
internal sealed class ReadWriteLocks
{
    private readonly LockStore _store;
    private readonly ServerScript _downgrade;
    private readonly AcquisitionServices _services;
    private readonly LockTable _table;

    public ReadWriteLocks(LockStore store, ServerScript downgrade, AcquisitionServices services, LockTable table)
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

    /// <summary>Replaces a read lease with a write lease. Returns null if the upgrade fails with a conflict or the read lease is lost.</summary>
    public ValueTask<ILockLease?> UpgradeAsync(LockEntry reader, TimeSpan wait, CancellationToken cancellationToken)
    {
        var upgrade = new UpgradeKind(reader.Id, this, _store, _services);
        return _table.AcquireAsync(upgrade, reader.Keys, reader.LeaseTerms, wait, OnConflict.ReturnNull, cancellationToken);
    }

    /// <summary>Replaces a write lease with a read lease. Returns null if the write lease is lost.</summary>
    /// <exception cref="LockUnavailableException">
    /// Redis didn't respond. If the script might have run, the write lease is lost, because other readers might now hold the lock.
    /// </exception>
    public async Task<ILockLease?> DowngradeAsync(LockEntry writer)
    {
        var readerId = Reader.CreateLeaseId(writer.LeaseTerms.Owner);
        var lastSentAt = TimeSpan.Zero;
        var token = await LeaseReplacement.RunAsync(
            writer,
            run: SendAsync,
            timeout: _store.OperationDeadline,
            operation: "downgraded",
            sweep: () => _services.Sweep(_store, writer.Keys, readerId)).ConfigureAwait(false);
        if (token is not { } granted)
            return null;

        return _table.Adopt(Reader, writer.Keys, writer.LeaseTerms, readerId, lastSentAt, granted);

        Task<long> SendAsync(TimeSpan deadline)
        {
            lastSentAt = _services.Host.Clock.Now;
            return RunDowngradeScriptAsync(writer, readerId, deadline);
        }
    }

    /// <summary>Returns the fencing token of the read lease, or 0 if Redis no longer has the write lease.</summary>
    private async Task<long> RunDowngradeScriptAsync(LockEntry writer, string readerId, TimeSpan deadline)
    {
        var reply = await _store.RunOnLockAsync(
            _downgrade,
            writer.Keys,
            [writer.Id, readerId, LeaseClock.ToMilliseconds(writer.Ttl), _store.HandoffWindow, _store.WakeChannelPrefix],
            deadline).ConfigureAwait(false);
        return (long)reply;
    }

    /// <summary>Checks whether Redis still has the lock entry, and marks it as lost if not.</summary>
    /// <returns>The failure if Redis didn't respond, in which case the next renewal performs the check. Otherwise, null.</returns>
    public static async Task<StoreFailure?> CheckForLossAsync(LockEntry entry)
    {
        try
        {
            // PinAsync renews the entry and marks it as lost if Redis no longer has it, so no result is needed here.
            await entry.PinAsync().ConfigureAwait(false);
            return null;
        }
        catch (StoreFailure failure)
        {
            return failure;
        }
    }
}
