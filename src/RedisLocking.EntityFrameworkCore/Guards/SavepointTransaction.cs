using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Represents a transaction that a <c>[Fenced]</c> handler has started, as a savepoint. Its commit takes effect only if the fenced transaction commits.
/// </summary>
/// <param name="inner">The fenced transaction.</param>
/// <param name="guarded">Tracks the writes and failures of the fenced transaction.</param>
internal sealed class SavepointTransaction(IDbContextTransaction inner, GuardedTransaction guarded) : WrappedTransaction(inner)
{
    private readonly string _name = FormattableString.Invariant($"fenced_{guarded.Savepoints.Count}");

    protected override GuardedTransaction Guarded => guarded;

    private List<SavepointTransaction> OpenSavepoints => guarded.Savepoints;

    public void Begin()
    {
        CreateSavepoint(_name);
        OpenSavepoints.Add(this);
    }

    public async Task BeginAsync(CancellationToken cancellationToken)
    {
        await CreateSavepointAsync(_name, cancellationToken).ConfigureAwait(false);
        OpenSavepoints.Add(this);
    }

    public override void Commit()
    {
        BeforeCommit();
        Inner.ReleaseSavepoint(_name);
        MarkEnded();
    }

    public override async Task CommitAsync(CancellationToken cancellationToken = default)
    {
        BeforeCommit();
        await Inner.ReleaseSavepointAsync(_name, cancellationToken).ConfigureAwait(false);
        MarkEnded();
    }

    public override void Rollback()
    {
        ThrowIfEnded();
        Dispose();
    }

    public override async Task RollbackAsync(CancellationToken cancellationToken = default)
    {
        ThrowIfEnded();
        await DisposeAsync().ConfigureAwait(false);
    }

    // If the rollback fails, the whole transaction must fail. The exception is thrown on the next use, so that it doesn't hide another exception here.
    public override void Dispose()
    {
        try
        {
            if (TryStartRollback())
                RollbackToSavepoint(_name);
        }
        catch (Exception failure)
        {
            guarded.SetFailure(failure);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        try
        {
            if (TryStartRollback())
                await RollbackToSavepointAsync(_name).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            guarded.SetFailure(failure);
        }
    }

    private void BeforeCommit()
    {
        ThrowIfEnded();
        guarded.ThrowIfFailed();
        RunningRequest.Innermost?.WarnOnce(FencingLog.CommitInsideFencedTransaction, guarded.Context.GetType().Name);
    }

    /// <summary>Marks the savepoint as ended, so that the caller can roll back to it. Returns false if it has already ended.</summary>
    /// <remarks>If the fenced transaction has failed, this method rethrows that failure, so that no rollback is sent.</remarks>
    private bool TryStartRollback()
    {
        if (!OpenSavepoints.Contains(this))
            return false;

        MarkEnded();
        guarded.ThrowIfFailed();
        return true;
    }

    // Ending a savepoint also ends the savepoints that are nested in it.
    private void MarkEnded()
    {
        var index = OpenSavepoints.IndexOf(this);
        OpenSavepoints.RemoveRange(index, OpenSavepoints.Count - index);
    }

    private void ThrowIfEnded()
    {
        if (!OpenSavepoints.Contains(this))
            throw new InvalidOperationException("This transaction has completed and can no longer be used.");
    }
}
