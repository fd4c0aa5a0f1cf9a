using System.Collections;
using Microsoft.EntityFrameworkCore.Metadata;
using RedisLocking.EfCoreSuites.Stores;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Changes a graph through its objects, as an application would. The same seed makes the same change in an equal graph.</summary>
/// <remarks>Each kind of change returns its description, or null if it isn't possible for the selected object.</remarks>
internal sealed class RandomChanges(DbContext context, SqliteStore store, List<GraphNode> nodes, int seed)
{
    private const int MaxAttempts = 60;

    private readonly Random _random = new(seed);

    /// <summary>Gets whether a change has given an entity a new partner in a one-to-one relationship.</summary>
    public bool HasAssignedOneToOne { get; private set; }

    /// <summary>Gets whether a change has removed an owned object that the model requires.</summary>
    public bool HasRemovedRequiredObject { get; private set; }

    /// <summary>Makes one change of any kind, and returns its description.</summary>
    public string MakeAnyChange()
    {
        for (var attempt = 0; attempt < MaxAttempts && nodes.Count > 0; attempt++)
        {
            var node = _random.Pick(nodes)!;
            if (TryChange(node) is { } description)
                return $"{description} of {node.Path}";
        }

        return "nothing";
    }

    /// <summary>Returns a column that doesn't have few values, or null if there is none.</summary>
    /// <remarks>A Boolean or an enum often has the new value already, and the result then depends on whether another write has preceded the load.</remarks>
    public IProperty? PickColumn(GraphNode node) =>
        _random.Pick(GetColumns(node).Where(property => property.GetValueType() != typeof(bool) && !property.GetValueType().IsEnum));

    public string? SetColumn(GraphNode node, IProperty? column)
    {
        if (column is null || _random.NextValue(column) is not { } value)
            return null;

        SetProperty(node, column, value);
        return $"set {column.Name}";
    }

    /// <summary>Removes an entity from a collection. Returns the move, or null if the graph has no other collection that the entity can join.</summary>
    public Move? StartMove()
    {
        var moves =
            from source in nodes
            from navigation in source.Navigations
            where navigation.IsCollection && !navigation.TargetEntityType.IsOwned()
            from target in nodes
            where target.Entity != source.Entity && target.Navigations.Contains(navigation)
            from entity in context.GetTargets(navigation, source.Entity).Except(context.GetTargets(navigation, target.Entity)).Take(2)
            select new Move(navigation, source, target, entity);

        var move = _random.Pick(moves.Take(200));
        move?.Start();
        return move;
    }

    private static IEnumerable<IProperty> GetColumns(GraphNode node) => node.Type.GetProperties().Where(RandomValues.IsPlainColumn);

    private string? TryChange(GraphNode node) => _random.Next(30) switch
    {
        < 6 => SetColumn(node, _random.Pick(GetColumns(node))),
        < 12 => ChangeComplexProperty(node.Type, node.Entity),
        < 13 => Delete(node),
        < 16 => SetForeignKey(node),
        _ => ChangeNavigation(node),
    };

    private void SetProperty(GraphNode node, IProperty property, object? value)
    {
        var isSet = property.TrySetValue(node.Entity, value);
        if (!isSet)
            context.FindEntry(node.Entity)![property] = value;
    }

    private string? ChangeComplexProperty(ITypeBase type, object owner)
    {
        var complex = _random.Pick(type.GetComplexProperties());
        if (complex?.GetValue(owner) is not { } value)
            return null;
        if (complex.IsCollection)
            return ChangeComplexCollection(complex, (IList)value);
        if (complex.IsNullable && _random.IsOneIn(4))
            return complex.TrySetValue(owner, null) ? $"clear {complex.Name}" : null;

        var description = ChangeComplexObject(complex, value);

        // A structure was changed in a boxed copy.
        if (description is not null && complex.ClrType.IsValueType)
            complex.TrySetValue(owner, value);
        return description;
    }

    private string? ChangeComplexCollection(IComplexProperty complex, IList elements)
    {
        if (elements.Count == 0 || elements.IsFixedSize)
            return null;

        var index = _random.Next(elements.Count);
        if (_random.IsOneIn(2))
            return ChangeComplexObject(complex, elements[index]!);

        elements.RemoveAt(index);
        return $"remove from {complex.Name}";
    }

    private string? ChangeComplexObject(IComplexProperty complex, object value)
    {
        var nestedChange = _random.IsOneIn(2) ? ChangeComplexProperty(complex.ComplexType, value) : null;
        if (nestedChange is not null)
            return $"{nestedChange} in {complex.Name}";

        var property = _random.Pick(complex.ComplexType.GetProperties().Where(RandomValues.IsPlainColumn));
        if (property is null || _random.NextValue(property) is not { } newValue)
            return null;
        return property.TrySetValue(value, newValue) ? $"set {property.Name} in {complex.Name}" : null;
    }

    private string? Delete(GraphNode node)
    {
        if (node.Type.IsOwned() || context.FindEntry(node.Entity) is null)
            return null;

        context.Remove(node.Entity);
        return "delete the row";
    }

    // The new principal is any row of its table, whether or not the context tracks it.
    private string? SetForeignKey(GraphNode node)
    {
        var foreignKey = _random.Pick(node.Type.GetForeignKeys().Where(key => !key.IsOwnership));
        if (foreignKey is not { Properties: [var property] } || property.IsKey() || context.FindEntry(node.Entity) is null)
            return null;

        object? value = null;
        if (foreignKey.IsRequired || !_random.IsOneIn(3))
        {
            value = PickPrincipalKey(foreignKey);
            if (value is null)
                return null;
        }

        SetProperty(node, property, value);
        HasAssignedOneToOne |= foreignKey.IsUnique && value is not null;
        return $"set foreign key {property.Name} to {ValueText.Format(value)}";
    }

    private int? PickPrincipalKey(IForeignKey foreignKey)
    {
        if (foreignKey.Properties[0].GetValueType() != typeof(int) || foreignKey.PrincipalEntityType.GetTableName() is not { } table)
            return null;

        var column = foreignKey.PrincipalKey.Properties[0].GetColumnName();
        var row = _random.Pick(store.ReadRows($"SELECT \"{column}\" FROM \"{table}\" ORDER BY 1"));
        return row is [long key] ? (int)key : null;
    }

    private string? ChangeNavigation(GraphNode node)
    {
        if (_random.Pick(node.Navigations) is not { } navigation)
            return null;

        var other = _random.Pick(nodes.Where(candidate => navigation.TargetEntityType.IsAssignableFrom(candidate.Type)));
        if (other is null || _random.IsOneIn(3))
            return RemoveTarget(node, navigation);

        var usesExisting = !navigation.TargetEntityType.IsOwned() && _random.IsOneIn(2);
        var target = usesExisting ? other.Entity : Clone(other.Entity, other.Type);
        if (target is null)
            return null;

        var isAdded = AddTarget(node.Entity, navigation, target);
        HasAssignedOneToOne |= isAdded && navigation is INavigation { ForeignKey: { IsUnique: true, IsOwnership: false } };
        return isAdded ? $"put {(usesExisting ? context.Identify(target) : "a new object")} in {navigation.Name}" : null;
    }

    private static bool AddTarget(object entity, INavigationBase navigation, object target) => navigation.IsCollection
        ? navigation.GetCollectionAccessor()!.Add(entity, target, forMaterialization: false)
        : navigation.TrySetValue(entity, target);

    private string? RemoveTarget(GraphNode node, INavigationBase navigation)
    {
        if (_random.Pick(context.GetTargets(navigation, node.Entity)) is not { } target)
            return null;

        var isRemoved = navigation.IsCollection ? navigation.GetCollectionAccessor()!.Remove(node.Entity, target) : navigation.TrySetValue(node.Entity, null);
        HasRemovedRequiredObject |= isRemoved && navigation is INavigation { ForeignKey: { IsOwnership: true, IsRequiredDependent: true } };
        return isRemoved ? $"remove {context.Identify(target)} from {navigation.Name}" : null;
    }

    // Returns a copy with new keys and copies of the owned objects, or null if the entity isn't tracked.
    private object? Clone(object entity, IEntityType type)
    {
        if (context.FindEntry(entity) is not { } entry)
            return null;

        var copy = entry.ToEntityEntry().CurrentValues.ToObject();
        foreach (var property in type.GetProperties().Where(property => !property.IsShadowProperty()))
        {
            if (FindValueForCopy(property) is { } value)
                property.TrySetValue(copy, value);
        }

        // EF Core resolves a duplicate one-to-one key only if it tracks the principal, and the two runs don't always track the same principals.
        var uniqueForeignKeys = type.GetForeignKeys().Where(key => key.IsUnique && !key.IsRequired);
        foreach (var property in uniqueForeignKeys.SelectMany(key => key.Properties).Where(property => property.IsNullable))
            property.TrySetValue(copy, null);

        foreach (var navigation in type.GetOwnedNavigations())
        {
            foreach (var owned in context.GetTargets(navigation, entity))
            {
                if (Clone(owned, navigation.TargetEntityType) is { } ownedCopy)
                    AddTarget(copy, navigation, ownedCopy);
            }
        }

        return copy;
    }

    // Strings are replaced too, because they might have a unique index.
    private object? FindValueForCopy(IProperty property)
    {
        if (property.IsKey() && property.ClrType == typeof(int))
        {
            var isSetByContext = property.IsForeignKey() || property.ValueGenerated != ValueGenerated.Never;
            return isSetByContext ? 0 : _random.Next(10_000, 100_000);
        }

        var isIndependentKey = property.IsKey() && !property.IsForeignKey();
        var isText = property.IsPlainColumn() && property.ClrType == typeof(string);
        return isIndependentKey || isText ? _random.NextValue(property) : null;
    }
}
