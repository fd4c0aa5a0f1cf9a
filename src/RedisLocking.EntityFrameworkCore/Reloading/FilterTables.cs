using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>
/// Finds the tables that query filters read through navigations and subqueries. A write to these tables can hide a row that is itself unchanged.
/// </summary>
internal static class FilterTables
{
    private static readonly ConditionalWeakTable<IModel, Dictionary<IEntityType, string[]>> ByModel = [];

    /// <summary>Returns the tables for each root entity type whose filters read other rows.</summary>
    public static Dictionary<IEntityType, string[]> Find(IModel model) => ByModel.GetValue(model, FindTablesByType);

    private static Dictionary<IEntityType, string[]> FindTablesByType(IModel model) => model.GetEntityTypes()
        .Where(type => type.BaseType is null)
        .Select(type => (Type: type, Tables: FindTables(type)))
        .Where(filter => filter.Tables.Length > 0)
        .ToDictionary();

    private static string[] FindTables(IEntityType type)
    {
        var finder = new TypeFinder(type.Model);
        finder.VisitFiltersOf(type);
        var tables = finder.Types
            .SelectMany(referenced => referenced.GetDerivedTypesInclusive())
            .Select(referenced => referenced.GetTableName() ?? referenced.GetViewName())
            .OfType<string>()
            .Distinct(StringComparer.Ordinal);
        return [.. tables];
    }

    /// <summary>Collects the entity types that a filter reads, including those that their own filters read.</summary>
    private sealed class TypeFinder(IModel model) : ExpressionVisitor
    {
        public HashSet<IEntityType> Types { get; } = [];

        public void VisitFiltersOf(IEntityType type)
        {
            foreach (var filter in type.GetRootType().GetDeclaredQueryFilters())
                Visit(filter.Expression?.Body);
        }

        public override Expression? Visit(Expression? node)
        {
            // A parameter, a cast or a lambda doesn't itself read another row, even if its type includes an entity type.
            if (node is null or ParameterExpression or UnaryExpression or LambdaExpression)
                return base.Visit(node);

            // The generic arguments cover collection navigations and subqueries, such as List<Order> and DbSet<Order>.
            var types = node.Type.GenericTypeArguments.Append(node.Type).SelectMany(clrType => model.FindEntityTypes(clrType));
            foreach (var type in types.Where(type => !type.IsOwned()))
                Add(type);
            return node.NodeType == ExpressionType.Extension ? node : base.Visit(node);
        }

        private void Add(IEntityType type)
        {
            if (!Types.Add(type))
                return;

            Types.UnionWith(type.GetSkipNavigations().Select(navigation => navigation.JoinEntityType));
            VisitFiltersOf(type);
        }
    }
}
