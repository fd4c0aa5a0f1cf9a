using System.Collections;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.LateSaves;

/// <summary>
/// Finds the entities in which change detection might find a change, including one to a navigation. It modifies nothing, so another thread can be using the
/// context.
/// </summary>
internal sealed class ChangedEntities
{
    private readonly IUpdateAdapter _adapter;
    private readonly List<IUpdateEntry> _entries;
    private readonly ILookup<(IUpdateEntry? Principal, IForeignKey ForeignKey), IUpdateEntry> _dependents;

    private ChangedEntities(DbContext context)
    {
        _adapter = context.GetService<IUpdateAdapterFactory>().Create();
        _entries = [.. _adapter.Entries];
        _dependents = _entries
            .SelectMany(entry => entry.EntityType.GetForeignKeys(), (entry, foreignKey) => (Entry: entry, ForeignKey: foreignKey))
            .ToLookup(link => (_adapter.FindPrincipal(link.Entry, link.ForeignKey), link.ForeignKey), link => link.Entry);
    }

    /// <summary>Returns the entities, or null if they're unknown.</summary>
    public static HashSet<object>? TryFind(DbContext context) => EntryReader.FindEntities(() => new ChangedEntities(context).GetChanged());

    /// <summary>Returns the entities, and the objects that their navigations have gained or lost. The result is null if they're unknown.</summary>
    public static HashSet<object>? FindWithRelated(DbContext context) => EntryReader.FindEntities(() => new ChangedEntities(context).GetChangedAndRelated());

    private static HashSet<object> GetTargets(IUpdateEntry entry, INavigationBase navigation)
    {
        var targets = new HashSet<object>(ReferenceEqualityComparer.Instance);
        if (entry.GetCurrentValue(navigation) is { } value)
            targets.UnionWith(navigation.IsCollection ? ((IEnumerable)value).Cast<object>() : [value]);
        return targets;
    }

    private bool MayHaveChanges(IUpdateEntry entry) =>
        EntryReader.HasChanges(entry)
        || !EntryReader.IsComparable(entry)
        || entry.EntityType.GetNavigations().Any(navigation => GetDifference(entry, navigation).Count > 0)
        || entry.EntityType.GetSkipNavigations().Any(navigation => DiffersFromJoinEntities(entry, navigation));

    private IEnumerable<object> GetChanged() => _entries.Where(MayHaveChanges).Select(EntryReader.GetEntity);

    private IEnumerable<object> GetChangedAndRelated() => _entries
        .Where(MayHaveChanges)
        .SelectMany(entry => entry.EntityType.GetNavigations().SelectMany(navigation => GetDifference(entry, navigation)).Append(EntryReader.GetEntity(entry)));

    // EF Core keeps the navigations of tracked entities consistent with their foreign keys, so a difference is a change that it hasn't detected yet.
    private HashSet<object> GetDifference(IUpdateEntry entry, INavigation navigation)
    {
        var expected = navigation.IsOnDependent ? FindPrincipals([entry], navigation.ForeignKey) : FindDependents(entry, navigation.ForeignKey);
        var difference = GetTargets(entry, navigation);
        difference.SymmetricExceptWith(expected.Select(EntryReader.GetEntity));
        return difference;
    }

    private bool DiffersFromJoinEntities(IUpdateEntry entry, ISkipNavigation navigation)
    {
        var expected = FindPrincipals(FindDependents(entry, navigation.ForeignKey), navigation.Inverse.ForeignKey);
        return !GetTargets(entry, navigation).SetEquals(expected.Select(EntryReader.GetEntity));
    }

    private IEnumerable<IUpdateEntry> FindDependents(IUpdateEntry principal, IForeignKey foreignKey) => _dependents[(principal, foreignKey)];

    private IEnumerable<IUpdateEntry> FindPrincipals(IEnumerable<IUpdateEntry> dependents, IForeignKey foreignKey) =>
        dependents.Select(dependent => _adapter.FindPrincipal(dependent, foreignKey)).OfType<IUpdateEntry>();
}
