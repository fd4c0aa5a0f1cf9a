using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.EntityFrameworkCore.Reloading;

namespace RedisLocking.EntityFrameworkCore.Guards;

/// <summary>
/// Tracks the other contexts that have joined a fenced transaction with <c>UseTransaction</c>. Their entities are reloaded too, or checked if the context
/// has unsaved changes, because they might have been loaded before a lock was acquired. Each context is represented by its <see cref="TrackingHistory"/>.
/// </summary>
internal sealed class JoinedContexts(GuardedTransaction guarded)
{
    private readonly HashSet<TrackingHistory> _histories = [];

    /// <summary>Adds a context and reloads its entities, unless it has already joined.</summary>
    public Task JoinAsync(TrackingHistory history, CancellationToken cancellationToken)
    {
        guarded.ThrowIfFailed();
        if (!_histories.Add(history))
            return Task.CompletedTask;

        return RefreshAsync(history, isFirstGuard: true, cancellationToken);
    }

    /// <summary>Reloads the entities of the joined contexts. Call this after the transaction has checked the token of an additional lock.</summary>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        _histories.RemoveWhere(HasLeft);
        foreach (var history in _histories)
            await RefreshAsync(history, isFirstGuard: false, cancellationToken).ConfigureAwait(false);
    }

    // Returns the type names of the entities whose rows have changed. A context with unsaved changes can't be reloaded, because that would discard them, and
    // only the application may save them. Its entities must therefore already be current.
    private static async Task<List<string>> FindStaleAsync(TrackingHistory history, List<EntityEntry> unsaved, CancellationToken cancellationToken)
    {
        var staleChanges = new StaleChanges(history, unsaved, new SavedMembers());
        var stale = await staleChanges.FindAsync(cancellationToken).ConfigureAwait(false);
        var outdated = await TrackedEntities.FindOutdatedAsync(history, cancellationToken).ConfigureAwait(false);
        return [.. stale.Concat(outdated).Select(entry => entry.Metadata.ShortName()).Distinct(StringComparer.Ordinal)];
    }

    private async Task RefreshAsync(TrackingHistory history, bool isFirstGuard, CancellationToken cancellationToken)
    {
        try
        {
            history.OnGuarded();
            history.OnRejection = guarded.SetFailure;
            var unsaved = TrackedEntities.GetUnsaved(history.Context);
            if (unsaved.Count == 0)
            {
                await TrackedEntities.ReloadForGuardAsync(history, new SavedMembers(), isFirstGuard, cancellationToken).ConfigureAwait(false);
                return;
            }

            var stale = await FindStaleAsync(history, unsaved, cancellationToken).ConfigureAwait(false);
            if (stale.Count > 0)
            {
                throw new InvalidOperationException(
                    $"The {history.Context.GetType().Name} that has joined the fenced transaction tracks entities whose rows have changed: "
                    + $"{string.Join(", ", stale)}. "
                    + "It cannot reload them, because it has unsaved changes. Call UseTransaction before you change any entity, and call SaveChanges "
                    + "before you send a nested locked request.");
            }
        }
        catch (Exception failure)
        {
            guarded.SetFailure(failure);
            throw;
        }
    }

    private bool HasLeft(TrackingHistory history)
    {
        try
        {
            if (!history.IsCurrent)
                return true; // The context was returned to its pool.

            var transaction = history.Context.GetService<IRelationalConnection>().CurrentTransaction;
            return transaction?.GetDbTransaction() != guarded.DriverTransaction;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
