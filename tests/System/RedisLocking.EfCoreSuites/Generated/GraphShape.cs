using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Describes a query for an entity type with some of its navigations.</summary>
/// <param name="RootType">The type that the query returns.</param>
/// <param name="Includes">The included paths.</param>
/// <param name="IsSplit">Whether it's a split query.</param>
internal sealed record GraphShape(IEntityType RootType, List<INavigationBase[]> Includes, bool IsSplit)
{
    private static readonly MethodInfo LoadMethod = typeof(GraphShape).GetMethod(nameof(LoadCoreAsync), BindingFlags.NonPublic | BindingFlags.Instance)!;

    /// <summary>Selects up to two paths of up to two navigations each, and prefers collections.</summary>
    public static GraphShape Create(IEntityType rootType, Random random)
    {
        List<INavigationBase[]> includes = [];
        foreach (var first in GetIncludable(rootType).OrderBy(navigation => random.Next(navigation.IsCollection ? 50 : 100)).Take(2))
        {
            var candidates = GetIncludable(first.TargetEntityType).Where(second => second != first.Inverse).OrderBy(_ => random.Next());
            includes.Add([first, .. candidates.Take(random.Next(2))]);
        }

        return new GraphShape(rootType, includes, IsSplit: random.Next(3) == 0);
    }

    /// <summary>Runs the query, and returns the root with the key, or all roots if the key is null.</summary>
    public Task<List<object>> LoadAsync(DbContext context, object?[]? key, bool isAsync = false) =>
        (Task<List<object>>)LoadMethod.MakeGenericMethod(RootType.ClrType).Invoke(this, [context, key, isAsync])!;

    public override string ToString() => $"{(IsSplit ? "split " : "")}includes [{string.Join(", ", Includes.Select(GetPathName))}]";

    private static IEnumerable<INavigationBase> GetIncludable(IEntityType type) =>
        type.GetAllNavigations().Where(navigation => !navigation.TargetEntityType.IsOwned());

    private static string GetPathName(INavigationBase[] path) => string.Join('.', path.Select(navigation => navigation.Name));

    // Returns "row => Equals(EF.Property(row, name), value)". The value is in a field, so that it becomes a parameter and EF Core reuses the compiled query.
    private static Expression<Func<TEntity, bool>> CreateFilter<TEntity>(IProperty property, object? value)
    {
        var row = Expression.Parameter(typeof(TEntity));
        var column = Expression.Call(typeof(EF), nameof(EF.Property), [property.ClrType], row, Expression.Constant(property.Name));
        var box = Activator.CreateInstance(typeof(StrongBox<>).MakeGenericType(property.ClrType), [value]);
        var parameter = Expression.Field(Expression.Constant(box), nameof(StrongBox<>.Value));
        Expression[] operands = [Expression.Convert(column, typeof(object)), Expression.Convert(parameter, typeof(object))];
        return Expression.Lambda<Func<TEntity, bool>>(Expression.Call(typeof(object), nameof(Equals), [], operands), row);
    }

    private async Task<List<object>> LoadCoreAsync<TEntity>(DbContext context, object?[]? key, bool isAsync)
        where TEntity : class
    {
        var query = context.Set<TEntity>().AsTracking();
        foreach (var path in Includes)
            query = query.Include(GetPathName(path));
        foreach (var (property, value) in RootType.FindPrimaryKey()!.Properties.Zip(key ?? []))
            query = query.Where(CreateFilter<TEntity>(property, value));
        if (IsSplit)
            query = query.AsSplitQuery();

        var roots = isAsync ? await query.ToListAsync() : query.ToList();
        return [.. roots];
    }
}
