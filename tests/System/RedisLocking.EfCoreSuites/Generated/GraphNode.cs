using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Represents an object in a loaded graph.</summary>
/// <param name="Entity">The object.</param>
/// <param name="Type">Its entity type.</param>
/// <param name="Path">The keys and navigations that lead to it from its root.</param>
/// <param name="Navigations">Its navigations that belong to the graph.</param>
internal sealed record GraphNode(object Entity, IEntityType Type, string Path, List<INavigationBase> Navigations);
