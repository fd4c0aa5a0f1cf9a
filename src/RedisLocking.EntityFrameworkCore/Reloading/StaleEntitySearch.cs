using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Finds the stale entities that the results of one query lead to through their loaded navigations. Automatic change detection must be off.</summary>
/// <remarks>
/// The search doesn't continue from a principal that is only referenced to its dependents. Otherwise, a loop with one command for each line of an order would
/// reload all lines each time, and modify the collection that it enumerates.
/// </remarks>
[SuppressMessage("Usage", "EF1001", Justification = "An internal entry is only used through its public interface, IUpdateEntry.")]
internal sealed class StaleEntitySearch(TrackingHistory history)
{
    private readonly Dictionary<object, Role> _found = new(ReferenceEqualityComparer.Instance);

    private enum Role
    {
        /// <summary>The entity is a result, or a dependent or automatic include of one.</summary>
        Result,

        /// <summary>A result only references the entity.</summary>
        Referenced,
    }

    private IUpdateAdapter Adapter => field ??= history.Context.GetService<IUpdateAdapterFactory>().Create();

    /// <summary>Returns whether the search has found an entity only as the principal of another one.</summary>
    public bool IsOnlyReferenced(EntityEntry entry) => _found.TryGetValue(entry.Entity, out var role) && role == Role.Referenced;

    /// <summary>Returns whether a navigation is outside of the search, so that it must not gain rows.</summary>
    public bool Excludes(NavigationEntry navigation) => IsOnlyReferenced(navigation.EntityEntry) && !LeadsToPrincipal(navigation.Metadata);

    /// <summary>Returns the stale entities that no previous call has returned in the same role.</summary>
    /// <param name="results">The entities that a query has returned.</param>
    /// <param name="reloaded">The entities of the previous call, whose navigations might refer to other entities after their reload.</param>
    public List<EntityEntry> FindNext(IEnumerable<EntityEntry> results, IEnumerable<EntityEntry> reloaded)
    {
        var start = reloaded.Select(entry => new Candidate(entry, _found[entry.Entity]))
            .Concat(results.DistinctByEntry().Select(static entry => new Candidate(entry, Role.Result)));
        var candidates = new Queue<Candidate>(start.SelectMany(candidate => GetRelated(candidate).Prepend(candidate)));
        List<EntityEntry> stale = [];
        while (candidates.TryDequeue(out var candidate))
        {
            if (WasFound(candidate) || !IsStale(candidate))
                continue;

            _found[candidate.Entry.Entity] = candidate.Role;
            stale.Add(candidate.Entry);
            foreach (var related in GetRelated(candidate))
                candidates.Enqueue(related);
        }

        return [.. stale.DistinctByEntry()];
    }

    private static bool LeadsToPrincipal(INavigationBase navigation) => navigation is INavigation { IsOnDependent: true };

    private bool WasFound(Candidate candidate) => _found.TryGetValue(candidate.Entry.Entity, out var role) && (role == Role.Result || role == candidate.Role);

    private bool IsStale(Candidate candidate)
    {
        var entry = candidate.Entry;
        var hasLoadedRow = entry.State is EntityState.Unchanged or EntityState.Modified && !entry.Metadata.IsOwned() && !history.WasNeverLoaded(entry);
        if (!hasLoadedRow)
            return false;

        return candidate.Role == Role.Referenced ? history.Leases.IsStale(entry.Entity) : history.Refresh.IsStale(entry.Entity);
    }

    private IEnumerable<Candidate> GetRelated(Candidate candidate)
    {
        // The navigations of an owned object are followed from its owner.
        if (candidate.Entry.State == EntityState.Detached || candidate.Entry.Metadata.IsOwned())
            return [];

        return candidate.Entry.WithTrackedOwned()
            .SelectMany(static entry => entry.Navigations)
            .Where(static navigation => !navigation.Metadata.IsOwnership() && (navigation.IsLoaded || navigation.Metadata.IsEagerLoaded))
            .Where(navigation => candidate.Role == Role.Result || LeadsToPrincipal(navigation.Metadata))
            .SelectMany(navigation => GetTargets(navigation, candidate.Role));
    }

    private IEnumerable<Candidate> GetTargets(NavigationEntry navigation, Role ownerRole)
    {
        var owner = navigation.EntityEntry;
        var metadata = navigation.Metadata;
        if (metadata is ISkipNavigation skip)
        {
            foreach (var link in Adapter.GetDependents(owner.GetInfrastructure(), skip.ForeignKey))
                yield return new Candidate(link.ToEntityEntry(), Role.Result);
        }

        if (metadata.IsShadowProperty())
            yield break;

        // A new context would return an automatic include together with its owner.
        var role = LeadsToPrincipal(metadata) && !metadata.IsEagerLoaded ? Role.Referenced : ownerRole;
        foreach (var target in metadata.GetObjects(owner.Entity))
        {
            if (owner.FindTracked(target, metadata.TargetEntityType) is { } entry)
                yield return new Candidate(entry, role);
        }
    }

    private readonly record struct Candidate(EntityEntry Entry, Role Role);
}
