using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using RedisLocking.Core.Attributes.Transactions;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Represents the entities that were loaded before a request's lock, and that its handler has changed without saving them.</summary>
/// <remarks>
/// A handler can change a tracked entity without any call that the fence observes, so the values are compared before and after it. Another thread might be
/// using the context then. The entries are therefore only read, without <c>ChangeTracker</c>, whose change detection modifies them.
/// </remarks>
internal sealed record OldEntityChanges(RunningRequest Request, HashSet<object> Entities)
{
    // Limits the cost for a scope that tracks many entities and sends a message for each.
    private const int MaxEntities = 100;

    /// <summary>Watches the entities that the context tracks now, and reports those that have unsaved changes when the request completes.</summary>
    public static void Watch(DbContext context, RunningRequest request, Action<OldEntityChanges> onChanged)
    {
        var unchanged = ReadOrEmpty(() => GetEntries(context).Take(MaxEntities).Where(IsUnchanged));
        if (unchanged.Count == 0)
            return;

        request.OnCompleting(() =>
        {
            var changed = FindChanged(() => unchanged);
            if (changed.Count > 0)
                onChanged(new OldEntityChanges(request, changed));
        });
    }

    /// <summary>Returns the entities that have unsaved changes, without change detection. Entities that the context doesn't track yet are missed.</summary>
    public static HashSet<object> FindUnsaved(DbContext context) => FindChanged(() => GetEntries(context));

    private static HashSet<object> FindChanged(Func<IEnumerable<IUpdateEntry>> getEntries)
    {
        var changed = ReadOrEmpty(() => getEntries().Where(entry => !IsUnchanged(entry)).Select(entry => entry.ToEntityEntry().Entity));
        return new HashSet<object>(changed, ReferenceEqualityComparer.Instance);
    }

    private static IEnumerable<IUpdateEntry> GetEntries(DbContext context) => context.GetService<IUpdateAdapterFactory>().Create().Entries;

    private static bool IsUnchanged(IUpdateEntry entry)
    {
        if (entry.EntityState != EntityState.Unchanged)
            return false;

        var notifiesChanges = entry.EntityType.GetChangeTrackingStrategy() != ChangeTrackingStrategy.Snapshot;
        return notifiesChanges || entry.EntityType.GetFlattenedProperties()
            .All(property => property.GetValueComparer().Equals(entry.GetCurrentValue(property), entry.GetOriginalValue(property)));
    }

    private static List<T> ReadOrEmpty<T>(Func<IEnumerable<T>> read)
    {
        try
        {
            return [.. read()];
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return []; // The context is disposed or in use on another thread, which must not fail the request.
        }
    }
}
