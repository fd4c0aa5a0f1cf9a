namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Delays the other transactions of a lease while one transaction updates the lease's fence row and commits.</summary>
/// <remarks>
/// The update locks the row exclusively. Some transactions lock that row before their data and others after it, so they could deadlock with the update.
/// A transaction therefore closes its gate, and then updates the row only if the lease has no other open transaction. Another transaction registers with
/// the lease, and then waits at any closed gate before it locks anything. In that order, at least one of the two detects the other.
/// </remarks>
internal sealed class RowUpdateGate
{
    // The default command timeout of the supported drivers.
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    private TaskCompletionSource? _opened;
    private volatile LockSet _updatedLocks = [];

    /// <summary>Closes the gate for the transactions of the locks whose rows are about to be updated.</summary>
    public void Close(LockSet locks)
    {
        _updatedLocks = locks;
        Interlocked.CompareExchange(ref _opened, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), null);
    }

    public void Open() => Interlocked.Exchange(ref _opened, null)?.SetResult();

    /// <summary>Waits until the gate is open for the transactions of a lock, or opens it after <see cref="MaxWait"/>.</summary>
    public async Task WaitAsync(HeldLock held, CancellationToken cancellationToken)
    {
        if (Volatile.Read(ref _opened) is not { } opened || !_updatedLocks.Contains(held))
            return;

        try
        {
            await opened.Task.WaitAsync(MaxWait, held.Time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The update might be waiting for a row that the caller locked before it had the lease. Only the database can detect and resolve that.
            Open();
        }
    }
}
