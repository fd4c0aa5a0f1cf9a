using Microsoft.EntityFrameworkCore;
using RedisLocking.Core.Requests.Transactions;

namespace RedisLocking.EntityFrameworkCore.AutomaticFence;

/// <summary>Represents the entities that were loaded before a request's lock, and that its handler has changed without saving them.</summary>
/// <remarks>A handler can change a tracked entity without any call that the fence observes, so the values are compared before and after it.</remarks>
internal sealed record OldEntityChanges(RunningRequest Request, HashSet<object> Entities)
{
    // Limits the cost for a scope that tracks many entities and sends a message for each.
    private const int MaxEntities = 100;

    /// <summary>Watches the old entities that the context tracks now, and reports those that have unsaved changes when the request completes.</summary>
    public static void Watch(DbContext context, RunningRequest request, Func<object, bool> isOld, Action<OldEntityChanges> onChanged)
    {
        var unchanged = EntryReader.ReadOrEmpty(() => EntryReader.GetEntries(context)
            .Take(MaxEntities)
            .Where(entry => isOld(EntryReader.GetEntity(entry)) && !EntryReader.HasChanges(entry)));
        if (unchanged.Count == 0)
            return;

        request.OnCompleting(() =>
        {
            var changed = EntryReader.FindEntities(() => unchanged.Where(EntryReader.HasChanges));
            if (changed.Count > 0)
                onChanged(new OldEntityChanges(request, changed));
        });
    }
}
