using System.Collections;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using RedisLocking.EfCoreSuites.Stores;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Describes objects, a change tracker or a database as lines that two runs can compare.</summary>
internal static class StateText
{
    // The fence writes to its own table, and a failed insert can advance a sequence.
    private const string TablesQuery = "SELECT name FROM sqlite_master WHERE type = 'table' AND name NOT IN ('lock_fence', 'sqlite_sequence')";

    public static List<string> DescribeObjects(DbContext context, List<GraphNode> nodes) => [.. nodes.SelectMany(node => DescribeObject(context, node))];

    /// <summary>
    /// Describes the parts of an entity that another writer can't change without a conflict if the entity has an unsaved column: that column, its foreign
    /// keys, its JSON, and which owned and complex objects exist.
    /// </summary>
    public static List<string> DescribeUnmergeableParts(DbContext context, GraphNode node, IProperty unsavedColumn)
    {
        var entry = context.FindEntry(node.Entity)!;
        var properties = node.Type.GetProperties().Where(property => property == unsavedColumn || property.IsForeignKey());
        var values = properties.Select(property => $"{property.Name} = {ValueText.Format(entry, property)}");
        return [.. values, .. DescribeStructure(context, node.Path, node.Type, node.Entity)];
    }

    /// <summary>Detects changes, and describes every tracked entity.</summary>
    public static List<string> DescribeTracker(DbContext context)
    {
        var entries = context.ChangeTracker.Entries().Select(entry => entry.GetInfrastructure());
        return [.. entries.SelectMany(entry => DescribeEntry(context, entry)).Order(StringComparer.Ordinal)];
    }

    public static List<string> DescribeTables(SqliteStore store)
    {
        var lines =
            from table in store.ReadRows(TablesQuery)
            from row in store.ReadRows($"SELECT * FROM \"{table[0]}\"")
            select $"{table[0]} {ValueText.Format(row)}";
        return [.. lines.Order(StringComparer.Ordinal)];
    }

    private static IEnumerable<string> DescribeObject(DbContext context, GraphNode node)
    {
        var entry = context.FindEntry(node.Entity);
        yield return $"{node.Path} is {entry?.EntityState ?? EntityState.Detached}";

        // The shadow properties of a JSON object only repeat its position.
        if (entry is not null && !node.Type.IsMappedToJson())
        {
            foreach (var property in node.Type.GetProperties().Where(property => property.IsShadowProperty()))
                yield return $"{node.Path}.{property.Name} = {ValueText.Format(entry, property)}";
        }

        foreach (var line in DescribeValues(node.Path, node.Type, node.Entity))
            yield return line;
    }

    // Returns a line for each owned or complex object, and the values of those that are stored as JSON.
    private static List<string> DescribeStructure(DbContext context, string path, ITypeBase type, object owner)
    {
        List<string> lines = type.IsMappedToJson() ? [path, .. DescribeValues(path, type, owner)] : [path];
        foreach (var complex in type.GetComplexProperties())
        {
            if (complex.ComplexType.IsMappedToJson())
                lines.AddRange(DescribeComplex($"{path}.{complex.Name}", complex, owner));
            else if (complex.GetValue(owner) is { } value)
                lines.AddRange(DescribeStructure(context, $"{path}.{complex.Name}", complex.ComplexType, value));
        }

        foreach (var navigation in (type as IEntityType)?.GetOwnedNavigations() ?? [])
        {
            foreach (var owned in context.GetTargets(navigation, owner))
                lines.AddRange(DescribeStructure(context, $"{path}.{navigation.Name}[{context.Identify(owned)}]", navigation.TargetEntityType, owned));
        }

        return lines;
    }

    private static IEnumerable<string> DescribeValues(string path, ITypeBase type, object owner)
    {
        var scalars = type.GetProperties()
            .Where(property => !property.IsShadowProperty())
            .Select(property => $"{path}.{property.Name} = {ValueText.Format(property, property.GetValue(owner))}");
        return scalars.Concat(type.GetComplexProperties().SelectMany(complex => DescribeComplex($"{path}.{complex.Name}", complex, owner)));
    }

    private static IEnumerable<string> DescribeComplex(string path, IComplexProperty complex, object owner)
    {
        if (complex.GetValue(owner) is not { } value)
            return [$"{path} = null"];
        if (!complex.IsCollection)
            return DescribeValues(path, complex.ComplexType, value);

        var elements = ((IEnumerable)value).OfType<object>().ToList();
        var lines = elements.SelectMany((element, index) => DescribeValues($"{path}[{index}]", complex.ComplexType, element));
        return lines.Prepend($"{path}.Count = {elements.Count}");
    }

    private static IEnumerable<string> DescribeEntry(DbContext context, InternalEntityEntry entry)
    {
        var name = entry.Identify();
        var modifiedNames = entry.EntityType.GetFlattenedProperties()
            .Where(property => property.DeclaringType is not IComplexType { ComplexProperty.IsCollection: true } && entry.IsModified(property))
            .Select(property => property.Name);
        yield return $"{name} is {entry.EntityState} [{string.Join(',', modifiedNames)}]";

        foreach (var property in entry.EntityType.GetProperties())
            yield return $"{name}.{property.Name} = {ValueText.Format(entry, property)}";

        foreach (var navigation in entry.EntityType.GetAllNavigations())
        {
            var targets = context.GetTargets(navigation, entry.Entity).Select(context.Identify);
            yield return $"{name}.{navigation.Name} {(entry.IsLoaded(navigation) ? "loaded" : "not loaded")} [{string.Join(' ', targets)}]";
        }
    }
}
