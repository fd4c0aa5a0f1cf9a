using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>Remembers which navigations were loaded before a reload, because changing a foreign key resets <see cref="NavigationEntry.IsLoaded"/>.</summary>
internal sealed class LoadedNavigations(DbContext context, List<EntityEntry> entries)
{
    private readonly List<NavigationEntry> _loaded = entries.SelectMany(entry => entry.Navigations)
        .Where(loaded => loaded is { IsLoaded: true, Metadata: not INavigation { ForeignKey.IsOwnership: true } }).ToList();

    /// <summary>Loads the related rows that are new. Each navigation is queried for all of its entities together.</summary>
    public async Task LoadAsync(RowSources sources, CancellationToken cancellationToken)
    {
        var open = _loaded.Where(loaded => loaded.EntityEntry.State != EntityState.Detached && loaded is not ReferenceEntry { CurrentValue: not null });
        foreach (var ofNavigation in open.GroupBy(loaded => loaded.Metadata))
        {
            if (await sources.ExistsAsync(ofNavigation.Key.TargetEntityType, cancellationToken).ConfigureAwait(false))
                await LoadAsync(ofNavigation.Key, ofNavigation.Select(loaded => loaded.EntityEntry), cancellationToken).ConfigureAwait(false);
            foreach (var loaded in ofNavigation)
                loaded.IsLoaded = true;
        }
    }

    private Task LoadAsync(INavigationBase navigation, IEnumerable<EntityEntry> owners, CancellationToken cancellationToken)
    {
        if (navigation is ISkipNavigation skip)
        {
            var keys = owners.Select(owner => RowKey.From(owner, skip.ForeignKey.PrincipalKey.Properties));
            return Query(skip.JoinEntityType).ReadLinksAsync(skip, keys, cancellationToken);
        }

        var link = ((INavigation)navigation).ForeignKey;
        var isOnDependent = ((INavigation)navigation).IsOnDependent;
        var (own, target) = isOnDependent ? (link.Properties, link.PrincipalKey.Properties) : (link.PrincipalKey.Properties, link.Properties);
        return Query(navigation.TargetEntityType).ReadAsync(target, owners.Select(owner => RowKey.From(owner, own)), additionalValues: [], cancellationToken);
    }

    private RowQuery Query(IEntityType type) => new(context, type) { Tracks = true, HasAutoIncludes = true };
}
