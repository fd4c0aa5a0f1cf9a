using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Lists the objects that a shape includes, in an order that doesn't depend on how they were loaded.</summary>
internal sealed class GraphWalker(DbContext context, GraphShape shape)
{
    /// <summary>
    /// Gets whether the walk follows only what <c>Find</c> promises to reload. <c>Find</c> reloads an entity that is only referenced without its dependents.
    /// It also doesn't know the includes, so the walk loads the navigations of new rows explicitly, as an application would.
    /// </summary>
    public bool FollowsFind { get; init; }

    public List<GraphNode> Walk(List<object> roots)
    {
        var includes = FollowsFind ? shape.Includes.ConvertAll(OmitDependentsOfPrincipal) : shape.Includes;
        var sortedRoots = roots.OrderBy(context.Identify, StringComparer.Ordinal);
        return [.. sortedRoots.SelectMany(root => Visit(root, shape.RootType, context.Identify(root), includes))];
    }

    private static bool LeadsToPrincipal(INavigationBase navigation) => navigation is INavigation { IsOnDependent: true };

    private static INavigationBase[] OmitDependentsOfPrincipal(INavigationBase[] path) =>
        LeadsToPrincipal(path[0]) ? [.. path.TakeWhile(LeadsToPrincipal)] : path;

    private IEnumerable<GraphNode> Visit(object entity, IEntityType declaredType, string path, List<INavigationBase[]> includes)
    {
        var entry = context.FindEntry(entity);
        var type = entry?.EntityType ?? declaredType;
        var included = includes.SelectMany(include => include.Take(1)).Distinct().ToList();
        if (FollowsFind && entry is not null)
            included.ForEach(navigation => entry.ToEntityEntry().Navigation(navigation).Load());

        var node = new GraphNode(entity, type, path, [.. type.GetOwnedNavigations(), .. included]);
        return node.Navigations.SelectMany(navigation => VisitTargets(node, navigation, includes)).Prepend(node);
    }

    private IEnumerable<GraphNode> VisitTargets(GraphNode node, INavigationBase navigation, List<INavigationBase[]> includes)
    {
        var remainingIncludes = includes.Where(include => include.FirstOrDefault() == navigation).Select(include => include[1..]).ToList();
        foreach (var (index, target) in context.GetTargets(navigation, node.Entity).Index())
        {
            var identity = navigation.TargetEntityType.IsMappedToJson() ? $"{index}" : context.Identify(target);
            foreach (var descendant in Visit(target, navigation.TargetEntityType, $"{node.Path}.{navigation.Name}[{identity}]", remainingIncludes))
                yield return descendant;
        }
    }
}
