using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Reloading;

/// <summary>Reads the rows of one entity type for many keys, in as few queries as possible.</summary>
internal sealed class RowQuery(DbContext context, IEntityType type)
{
    // SQL Server allows 2,100 parameters, and SQLite allows a chain of 1,000 operators.
    private const int MaxParameters = 2000;
    private const int MaxListLength = 1000;
    private const int MaxAlternatives = 512;

    private static readonly MethodInfo SetMethod = typeof(RowQuery).GetMethod(nameof(GetSet), BindingFlags.Instance | BindingFlags.NonPublic)!;

    public bool TracksResults { get; init; }

    public bool IgnoresFilters { get; init; }

    public bool HasAutoIncludes { get; init; }

    /// <summary>Gets the lambda parameter that represents a row in the query.</summary>
    public ParameterExpression Row { get; } = Expression.Parameter(type.ClrType);

    /// <summary>Returns an expression that reads a property as nullable, because an owned or complex object might be missing.</summary>
    public Expression CreateNullableAccess(IProperty property)
    {
        var isNullable = !property.ClrType.IsValueType || Nullable.GetUnderlyingType(property.ClrType) is not null;
        var nullableType = isNullable ? property.ClrType : typeof(Nullable<>).MakeGenericType(property.ClrType);
        return Member(Row, property, nullableType);
    }

    /// <summary>
    /// Returns an array for each row whose properties match one of the keys. Each array contains the entity, followed by the additional values.
    /// </summary>
    public Task<List<object?[]>> ReadAsync(
        IReadOnlyList<IProperty> properties, IEnumerable<RowKey> keys, IEnumerable<Expression> additionalValues, CancellationToken cancellationToken)
    {
        var select = Expression.Lambda(ArrayOf([Row, .. additionalValues]), Row);
        return RunAsync(properties, keys, rows => Call(nameof(Queryable.Select), [type.ClrType, typeof(object[])], rows, select), cancellationToken);
    }

    /// <summary>Reads the rows of a join table, each together with the entity that it links to.</summary>
    public Task ReadLinksAsync(ISkipNavigation navigation, IEnumerable<RowKey> keys, CancellationToken cancellationToken)
    {
        // Builds: joinRows.SelectMany(row => targets.Where(target => target.Id == row.TargetId), (row, target) => new object[] { row, target })
        var foreignKey = navigation.Inverse.ForeignKey;
        var target = Expression.Parameter(navigation.TargetEntityType.ClrType);
        var targets = GetSource(navigation.TargetEntityType).Expression;
        var isLinked = foreignKey.PrincipalKey.Properties
            .Zip(foreignKey.Properties, (key, foreign) => AreEqual(Member(target, key), Member(Row, foreign)))
            .Aggregate<Expression>(Expression.AndAlso);
        var linkedTargets = Call(nameof(Queryable.Where), [target.Type], targets, Expression.Lambda(isLinked, target));

        var collectionSelectorType = Expression.GetFuncType(Row.Type, typeof(IEnumerable<>).MakeGenericType(target.Type));
        var collectionSelector = Expression.Lambda(collectionSelectorType, linkedTargets, Row);
        var resultSelector = Expression.Lambda(ArrayOf([Row, target]), Row, target);
        Type[] typeArguments = [Row.Type, target.Type, typeof(object[])];
        return RunAsync(
            navigation.ForeignKey.Properties,
            keys,
            joinRows => Call(nameof(Queryable.SelectMany), typeArguments, joinRows, collectionSelector, resultSelector),
            cancellationToken);
    }

    // A member of a complex type, such as a typed ID, is reached through the complex properties that contain it.
    private static MethodCallExpression Member(Expression entity, IPropertyBase member, Type? asType = null)
    {
        var owner = member.DeclaringType is IComplexType complexType ? Member(entity, complexType.ComplexProperty) : entity;
        return Expression.Call(typeof(EF), nameof(EF.Property), [asType ?? member.ClrType], AsObject(owner), Expression.Constant(member.Name));
    }

    private static Expression AsObject(Expression value) => value.Type.IsValueType ? Expression.Convert(value, typeof(object)) : value;

    private static NewArrayExpression ArrayOf(IEnumerable<Expression> values) => Expression.NewArrayInit(typeof(object), values.Select(AsObject));

    private static MethodCallExpression Call(string method, Type[] types, Expression source, params LambdaExpression[] lambdas) =>
        Expression.Call(typeof(Queryable), method, types, [source, .. lambdas.Select(Expression.Quote)]);

    // Uses Equals, because a key type might not define an equality operator.
    private static MethodCallExpression AreEqual(Expression left, Expression right) =>
        Expression.Call(typeof(object), nameof(Equals), [], Expression.Convert(left, typeof(object)), Expression.Convert(right, typeof(object)));

    // EF Core turns a field access into a query parameter, so it compiles one query for all values.
    private static MemberExpression Parameter(Type valueType, object? value)
    {
        var box = Activator.CreateInstance(typeof(StrongBox<>).MakeGenericType(valueType), [value]);
        return Expression.Field(Expression.Constant(box), nameof(StrongBox<>.Value));
    }

    // Builds a condition that is always true, with a new parameter value each time. A second-level cache identifies a result by the SQL and its parameters,
    // so it never has one for this query. The SQL remains the same, so EF Core and the database can reuse their plans.
    [SuppressMessage("Security", "CA5394", Justification = "The value only needs to be unique.")]
    private static BinaryExpression CreateUniqueCondition()
    {
        var uniqueValue = Parameter(typeof(long), Random.Shared.NextInt64());
        var sqlParameter = Expression.Call(typeof(EF), nameof(EF.Parameter), [typeof(long)], uniqueValue);
        return Expression.GreaterThanOrEqual(sqlParameter, Expression.Constant(0L));
    }

    // Without a change tracker, EF Core sets the navigation from a nested JSON object to its owner even if that object is null, which throws.
    private static bool NeedsIdentityResolution(IEntityType owner) => owner.GetDerivedTypesInclusive()
        .SelectMany(static derived => derived.GetNavigations())
        .Where(static navigation => !navigation.IsOnDependent && navigation.TargetEntityType.IsMappedToJson())
        .Any(static navigation => IsNestedReferenceWithInverse(navigation) || NeedsIdentityResolution(navigation.TargetEntityType));

    private static bool IsNestedReferenceWithInverse(INavigation navigation) =>
        navigation is { IsCollection: false, Inverse: not null } && navigation.DeclaringEntityType.IsMappedToJson();

    // Builds a balanced tree, because EF Core visits expressions recursively.
    private static Expression AnyOf(ReadOnlySpan<Expression> conditions)
    {
        if (conditions is [var single])
            return single;

        var middle = conditions.Length / 2;
        return Expression.OrElse(AnyOf(conditions[..middle]), AnyOf(conditions[middle..]));
    }

    // Rounds down to a power of two, because IsOneOf pads each batch to the next one.
    private static int GetMaxAlternatives(int parametersPerKey)
    {
        var maxKeys = (uint)(MaxParameters / parametersPerKey);
        return Math.Min(MaxAlternatives, 1 << BitOperations.Log2(maxKeys));
    }

    private async Task<List<object?[]>> RunAsync(
        IReadOnlyList<IProperty> properties, IEnumerable<RowKey> keys, Func<Expression, Expression> select, CancellationToken cancellationToken)
    {
        // Querying with a list of keys requires a provider that can translate collection parameters of any type. That isn't confirmed for
        // Oracle's MySQL provider.
        var usesList = properties.Count == 1 && context.Database.ProviderName != "MySql.EntityFrameworkCore";
        var batchSize = usesList ? MaxListLength : GetMaxAlternatives(properties.Count);
        var source = GetSource(type);
        List<object?[]> rows = [];
        var distinctKeys = keys.Where(key => !key.HasNull).Distinct();
        foreach (var batch in distinctKeys.Chunk(batchSize))
        {
            var hasKey = usesList && batch.Length > 1 ? IsInList(properties[0], batch) : IsOneOf(properties, batch);
            var condition = Expression.AndAlso(hasKey, CreateUniqueCondition());
            var matchingRows = Call(nameof(Queryable.Where), [type.ClrType], source.Expression, Expression.Lambda(condition, Row));
            var query = select(matchingRows);
            var batchRows = await source.Provider.CreateQuery<object?[]>(query).ToListAsync(cancellationToken).ConfigureAwait(false);
            rows.AddRange(batchRows);
        }

        return rows;
    }

    private MethodCallExpression IsInList(IProperty property, RowKey[] keys)
    {
        var values = (IList)Activator.CreateInstance(typeof(List<>).MakeGenericType(property.ClrType))!;
        foreach (var key in keys)
            values.Add(key.Values[0]);
        return Expression.Call(typeof(Enumerable), nameof(Enumerable.Contains), [property.ClrType], Parameter(values.GetType(), values), Member(Row, property));
    }

    // Keys are duplicated up to the next power of two, because EF Core compiles a separate query for each key count.
    private Expression IsOneOf(IReadOnlyList<IProperty> properties, RowKey[] keys)
    {
        var paddedCount = (int)BitOperations.RoundUpToPowerOf2((uint)keys.Length);
        var conditions = Enumerable.Range(0, paddedCount).Select(index => HasKey(properties, keys[index % keys.Length]));
        return AnyOf([.. conditions]);
    }

    private Expression HasKey(IReadOnlyList<IProperty> properties, RowKey key) =>
        properties.Zip(key.Values, (property, value) => AreEqual(Member(Row, property), Parameter(property.ClrType, value)))
            .Aggregate<Expression>(Expression.AndAlso);

    // An owned type has no DbSet, so it's queried through its owner.
    private IQueryable GetSource(IEntityType entityType)
    {
        if (entityType.FindOwnership() is not { PrincipalToDependent: { } navigation } ownership)
        {
            var getSet = SetMethod.MakeGenericMethod(entityType.ClrType);
            return (IQueryable)getSet.Invoke(this, BindingFlags.DoNotWrapExceptions, binder: null, [entityType], culture: null)!;
        }

        var owners = GetSource(ownership.PrincipalEntityType);
        var owner = Expression.Parameter(owners.ElementType);
        var navigationType = navigation.IsCollection ? typeof(IEnumerable<>).MakeGenericType(entityType.ClrType) : entityType.ClrType;
        var owned = Member(owner, navigation, navigationType);
        var method = navigation.IsCollection ? nameof(Queryable.SelectMany) : nameof(Queryable.Select);
        return owners.Provider.CreateQuery(Call(method, [owner.Type, entityType.ClrType], owners.Expression, Expression.Lambda(owned, owner)));
    }

    private QueryTrackingBehavior GetUntrackedBehavior() =>
        NeedsIdentityResolution(type) ? QueryTrackingBehavior.NoTrackingWithIdentityResolution : QueryTrackingBehavior.NoTracking;

    private IQueryable<TEntity> GetSet<TEntity>(IEntityType entityType)
        where TEntity : class
    {
        IQueryable<TEntity> set = entityType.HasSharedClrType ? context.Set<TEntity>(entityType.Name) : context.Set<TEntity>();
        set = set.AsTracking(TracksResults ? QueryTrackingBehavior.TrackAll : GetUntrackedBehavior());
        set = HasAutoIncludes ? set : set.IgnoreAutoIncludes();
        return IgnoresFilters ? set.IgnoreQueryFilters() : set;
    }
}
