using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Update;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.LateSaves;
using RedisLocking.EntityFrameworkCore.Reloading;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Determines when the entities from before a lock are reloaded, and when a save compares them with the database instead.</summary>
internal static class StaleEntities
{
    /// <summary>Returns the object that reloads stale entities, or null if the current async flow can't see any.</summary>
    /// <remarks>A <c>[Fenced]</c> handler has already reloaded all of them.</remarks>
    public static StaleEntityRefresh? FindRefresh(ContextState? state) =>
        state?.ExistingHistory is { IsCurrent: true, Leases.MayHaveStale: true } history && !IsInFencedDatabase(state) ? history.Refresh : null;

    /// <summary>Remembers the timestamps that were changed without a lock. Call this when the outermost request has acquired its lock.</summary>
    public static void CapturePriorTimestamps(ContextState state, List<IUpdateEntry> changed)
    {
        // The unsaved changes of a previous request were made under its lock.
        if (state.ExistingHistory is { } history && !state.Entities.HasUnsaved)
            history.PriorTimestamps.Replace(EntryReader.TryRead(() => changed.SelectMany(PriorTimestamps.Find)) ?? []);
    }

    /// <summary>Compares the stale entities that a save writes under a lock, or for a completed request, with the database.</summary>
    /// <exception cref="DbUpdateConcurrencyException">The save would overwrite another transaction's change.</exception>
    public static Task CheckSaveAsync(ContextState state, CancellationToken cancellationToken)
    {
        if (state is not { ExistingHistory: { IsCurrent: true } history, Guarded: null } || IsInFencedDatabase(state))
            return Task.CompletedTask;

        state.Requests.ThrowIfLenderHasEnded();
        if (StaleSaveCheck.FindReplacedVersion(history) is { } outdated)
            return Task.FromException(outdated);

        var isLocked = history.Leases.MayHaveStale && HeldLock.FromCurrentFlow().Count > 0;
        var isStale = isLocked ? history.Leases.IsStale : state.Entities.GetStaleUnsavedFilter(history.Leases);
        return isStale is null ? Task.CompletedTask : CompareAsync(state, history, isStale, cancellationToken);
    }

    private static bool IsInFencedDatabase(ContextState state) => FencedHandlers.IsRunningInDatabaseOf(state.Context);

    private static async Task CompareAsync(ContextState state, TrackingHistory history, Func<object, bool> isStale, CancellationToken cancellationToken)
    {
        var conflict = await StaleSaveCheck.FindConflictAsync(history, isStale, cancellationToken).ConfigureAwait(false);
        if (conflict is null)
            return;

        // If a newer holder has caused the conflict, report the lost lease instead.
        await state.WithOpenConnectionAsync(state.Commands.RecheckBeforeSaveAsync, cancellationToken).ConfigureAwait(false);
        throw conflict;
    }
}
