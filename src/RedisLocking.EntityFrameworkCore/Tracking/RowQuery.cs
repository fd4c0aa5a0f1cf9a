using System.Linq.Expressions;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EntityFrameworkCore.Tracking;

/// <summary>The queries for the row of one tracked entity.</summary>
internal abstract class RowQuery
{
    public static RowQuery Of(EntityEntry entry) => (RowQuery)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(entry.Metadata.ClrType), entry)!;

    /// <summary>Reads an untracked copy, whatever the query filters say. Returns null if the row is gone.</summary>
    public abstract Task<StoredRow?> ReadAsync(CancellationToken cancellationToken);

    public abstract Task<bool> PassesFiltersAsync(CancellationToken cancellationToken);

    /// <summary>Adds the owned objects that the entity does not have yet.</summary>
    public abstract Task TrackAsync(CancellationToken cancellationToken);

    public sealed record StoredRow(object Entity, IEnumerable<(IProperty Property, object? Value)> ShadowValues)
    {
        public object? ValueOf(IProperty property) => property.IsShadowProperty() ? ShadowValues.First(shadow => shadow.Property == property).Value : property.ValueOf(Entity);
    }

    private sealed class Typed<TEntity>(EntityEntry entry) : RowQuery
        where TEntity : class
    {
        private readonly ParameterExpression _entity = Expression.Parameter(typeof(TEntity));

        public override async Task<StoredRow?> ReadAsync(CancellationToken cancellationToken)
        {
            var shadows = entry.Metadata.GetProperties().Where(property => property.IsShadowProperty() && !property.IsPrimaryKey()).ToList();
            var values = Expression.NewArrayInit(typeof(object), [_entity, .. shadows.Select(property => Expression.Convert(Read(property), typeof(object)))]);
            var rows = await Row().IgnoreQueryFilters().AsNoTracking()
                .Select(Expression.Lambda<Func<TEntity, object?[]>>(values, _entity)).ToListAsync(cancellationToken).ConfigureAwait(false);
            return rows is [var row] ? new StoredRow(row[0]!, shadows.Zip(row.Skip(1))) : null;
        }

        public override async Task<bool> PassesFiltersAsync(CancellationToken cancellationToken) =>
            entry.Metadata.GetRootType().GetDeclaredQueryFilters().Count == 0 || await Row().AnyAsync(cancellationToken).ConfigureAwait(false);

        public override Task TrackAsync(CancellationToken cancellationToken) => Row().IgnoreQueryFilters().AsTracking().LoadAsync(cancellationToken);

        private IQueryable<TEntity> Row()
        {
            var set = entry.Metadata.HasSharedClrType ? entry.Context.Set<TEntity>(entry.Metadata.Name) : entry.Context.Set<TEntity>();
            var hasKey = entry.Metadata.FindPrimaryKey()!.Properties.Select(HasValue).Aggregate(Expression.AndAlso);
            return set.IgnoreAutoIncludes().Where(Expression.Lambda<Func<TEntity, bool>>(hasKey, _entity));
        }

        // A field of a box becomes a parameter, so EF compiles one query for all keys. Equals also suits key types without an operator.
        private Expression HasValue(IProperty key)
        {
            var box = Activator.CreateInstance(typeof(StrongBox<>).MakeGenericType(key.ClrType), entry.Property(key).CurrentValue);
            var value = Expression.Field(Expression.Constant(box), nameof(StrongBox<>.Value));
            return Expression.Call(typeof(object), nameof(Equals), [], Expression.Convert(Read(key), typeof(object)), Expression.Convert(value, typeof(object)));
        }

        private MethodCallExpression Read(IProperty property) => Expression.Call(typeof(EF), nameof(EF.Property), [property.ClrType], _entity, Expression.Constant(property.Name));
    }
}
