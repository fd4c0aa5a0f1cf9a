using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Specifies how the tables are mapped. The list is short, because EF Core compiles each query once for each model.</summary>
internal enum Mapping
{
    Simple,
    SoftDeleteAndNoComparer,
    FilterOverNavigationAndComplexType,
    JsonAndConcurrencyToken,
    LazyLoadingProxies,
    ChangeTrackingProxies,
}

internal sealed class OracleDb(DbContextOptions<OracleDb> options) : DbContext(options)
{
    // A pooled context can receive values only through its options, so the interceptor carries the model.
    private readonly ShopModel _model = options.FindExtension<CoreOptionsExtension>()!.Interceptors!.OfType<ShopModel>().Single();

    public Mapping Mapping => _model.Mapping;

    public DbSet<Item> Items => Set<Item>();

    public DbSet<Seller> Sellers => Set<Seller>();

    public DbSet<Sale> Sales => Set<Sale>();

    /// <summary>Gets or sets the running request. It's null for the second holder, and while the tables are created.</summary>
    public Request? Request { get; set; }

    public T CreateEntity<T>(Action<T> initialize)
        where T : class, new()
    {
        var entity = _model.Mapping == Mapping.ChangeTrackingProxies ? this.CreateProxy<T>() : new T();
        initialize(entity);
        return entity;
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        if (_model.HasLockingTables)
            modelBuilder.AddLockingTables();
        modelBuilder.Entity<Seller>().Property(seller => seller.Id).ValueGeneratedNever();
        modelBuilder.Entity<StockLine>().ToTable((string?)null);
        Map(modelBuilder.Entity<Item>(), _model.Mapping);
    }

    private void Map(EntityTypeBuilder<Item> items, Mapping mapping)
    {
        var comparer = new ValueComparer<List<string>>((left, right) => left!.SequenceEqual(right!), tags => tags.Count, tags => tags.ToList());
        items.Property(item => item.Id).ValueGeneratedNever();
        items.Property(item => item.Stock).IsConcurrencyToken(mapping == Mapping.JsonAndConcurrencyToken);
        items.Property(item => item.Tags).HasConversion(
            tags => string.Join(' ', tags),
            text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries).ToList(),
            mapping == Mapping.SoftDeleteAndNoComparer ? null : comparer);

        if (mapping is Mapping.SoftDeleteAndNoComparer or Mapping.LazyLoadingProxies)
            items.HasQueryFilter(item => item.DeletedAt == null);

        if (mapping == Mapping.FilterOverNavigationAndComplexType)
            items.HasQueryFilter(item => !item.Seller.IsBlocked).ComplexProperty(item => item.Box).Property(box => box.Width).HasColumnName("width");
        else
            items.OwnsOne(item => item.Box).Property(box => box.Width).HasColumnName("width");

        if (mapping == Mapping.JsonAndConcurrencyToken && (Database.IsSqlite() || Database.IsNpgsql()))
            items.OwnsOne(item => item.Label).ToJson("label");
        else
            items.Ignore(item => item.Label);
    }

    /// <summary>Gives each <see cref="ShopModel"/> a separate entry in the model cache.</summary>
    public sealed class OracleCacheKeyFactory : IModelCacheKeyFactory
    {
        public object Create(DbContext context, bool designTime) => (((OracleDb)context)._model, designTime);
    }
}

/// <summary>Selects the model of a context. It's an interceptor without events, because a pooled context can receive values only through its options.</summary>
internal sealed record ShopModel(Mapping Mapping, bool HasLockingTables) : IInterceptor;
