using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using RedisLocking.TestSupport;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Counts the round trips of transactions that read a row, update it and commit. The tests of RedisLocking.Fencing compile this file too.</summary>
internal sealed class FencedRoundTrips : IAsyncDisposable
{
    private readonly TcpProxy _proxy;
    private readonly NpgsqlDataSource _source;
    private readonly ServiceProvider _plain, _fenced;

    private FencedRoundTrips(PostgresServer postgres)
    {
        _proxy = TcpProxy.Start(postgres.Port);
        _source = NpgsqlDataSource.Create($"{postgres.ConnectionString};Port={_proxy.Port};Database=shop_{Guid.NewGuid():N}");
        _plain = CreateServices().BuildServiceProvider();
        _fenced = CreateServices().AddLogging().AddInMemoryLocking().AddFence<ShopDb>().BuildServiceProvider();

        IServiceCollection CreateServices() => new ServiceCollection().AddDbContext<ShopDb>(options => options.UseNpgsql(_source));
    }

    public static async Task<FencedRoundTrips> StartAsync(PostgresServer postgres)
    {
        var trips = new FencedRoundTrips(postgres);
        await InScopeAsync(trips._plain, async (_, db) =>
        {
            await db.Database.EnsureCreatedAsync();
            db.Add(new Product { Id = 1 });
            await db.SaveChangesAsync();
        });
        return trips;
    }

    public async Task<IReadOnlyList<(string Case, long Fenced, long Plain)>> CountAsync()
    {
        await using var locks = new InMemoryLockProvider();
        await using var singleLease = await locks.Mutex("product:1").AcquireAsync(TimeSpan.Zero);
        await using var multiLease = await locks.AllOf(["a", "b", "c"]).AcquireAsync(TimeSpan.Zero);
        var fence = new SqlFence();
        var plainSql = await CountRoundTripsAsync(() => BuyWithSqlAsync(_ => Task.CompletedTask));
        var plainEfCore = await CountRoundTripsAsync(() => BuyInTransactionAsync(_plain, lease: null));

        var sqlWithOneLock = await CountRoundTripsAsync(() => BuyWithSqlAsync(transaction => fence.GuardAsync(transaction, singleLease)));
        var sqlWithThreeLocks = await CountRoundTripsAsync(
            () => BuyWithSqlAsync(transaction => fence.GuardAsync(transaction, multiLease, TimeSpan.FromSeconds(30))));
        var explicitGuard = await CountRoundTripsAsync(() => BuyInTransactionAsync(_fenced, singleLease));
        var fencedHandler = await CountRoundTripsAsync(() => SendAsync(new FencedBuy(), BuyAsync));
        var applicationTransaction = await CountRoundTripsAsync(() => SendAsync(new Buy(), _ => BuyInTransactionAsync(_fenced, lease: null)));
        var withoutTransaction = await CompareAsync("EF Core, [Locked], no transaction", new Buy(), BuyAsync);
        var underThreeLocks = await CompareAsync("EF Core, three locks, no transaction", new BuyThree(), BuyAsync);
        var tenReads = await CompareAsync("EF Core, [Locked], ten FromSql reads", new Buy(), ReadTenTimesAsync);
        return
        [
            ("SqlFence", sqlWithOneLock, plainSql),
            ("SqlFence, three locks, idle limit", sqlWithThreeLocks, plainSql),
            ("EF Core, GuardAsync", explicitGuard, plainEfCore),
            ("EF Core, [Fenced]", fencedHandler, plainEfCore),
            ("EF Core, [Locked], explicit transaction", applicationTransaction, plainEfCore),
            withoutTransaction,
            underThreeLocks,
            tenReads,
        ];
    }

    public async ValueTask DisposeAsync()
    {
        await _plain.DisposeAsync();
        await _fenced.DisposeAsync();
        await _source.DisposeAsync();
        await _proxy.DisposeAsync();
    }

    private static async Task InScopeAsync(IServiceProvider services, Func<IServiceProvider, ShopDb, Task> work)
    {
        await using var scope = services.CreateAsyncScope();
        await work(scope.ServiceProvider, scope.ServiceProvider.GetRequiredService<ShopDb>());
    }

    private static async Task BuyAsync(ShopDb db)
    {
        var product = await db.Set<Product>().SingleAsync();
        product.Stock--;
        await db.SaveChangesAsync();
    }

    private static async Task ReadTenTimesAsync(ShopDb db)
    {
        for (var read = 0; read < 10; read++)
            await db.Set<Product>().FromSql($"SELECT * FROM products").ToListAsync();
    }

    private static Task BuyInTransactionAsync(IServiceProvider services, ILockLease? lease) => InScopeAsync(services, async (_, db) =>
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        if (lease is not null)
            await db.GuardAsync(lease);
        await BuyAsync(db);
        await transaction.CommitAsync();
    });

    private Task SendAsync(object message, Func<ShopDb, Task> handler) =>
        InScopeAsync(_fenced, (scope, db) => scope.GetRequiredService<IMessageLocks>().RunAsync(message, scope, _ => handler(db)));

    private async Task<(string Case, long Fenced, long Plain)> CompareAsync(string name, object message, Func<ShopDb, Task> handler)
    {
        var fenced = await CountRoundTripsAsync(() => SendAsync(message, handler));
        var plain = await CountRoundTripsAsync(() => InScopeAsync(_plain, (_, db) => handler(db)));
        return (name, fenced, plain);
    }

    private async Task BuyWithSqlAsync(Func<DbTransaction, Task> guard)
    {
        await using var connection = await _source.OpenConnectionAsync();
        await using var transaction = await connection.BeginTransactionAsync();
        await guard(transaction);
        await using var read = new NpgsqlCommand("SELECT stock FROM products", connection);
        await using var write = new NpgsqlCommand("UPDATE products SET stock = @stock - 1", connection);
        var stock = await read.ExecuteScalarAsync();
        write.Parameters.AddWithValue("stock", stock!);
        await write.ExecuteNonQueryAsync();
        await transaction.CommitAsync();
    }

    // Only the second run is counted, because the first might open a connection.
    private async Task<long> CountRoundTripsAsync(Func<Task> transaction)
    {
        await transaction();
        var before = _proxy.RoundTrips;
        await transaction();
        return _proxy.RoundTrips - before;
    }

    [Locked("product:2")]
    private sealed record Buy;

    [Locked("product:2")]
    [Fenced]
    private sealed record FencedBuy;

    [Locked("product:3", "product:4", "product:5")]
    private sealed record BuyThree;

    private sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) =>
            modelBuilder.AddLockingTables().Entity<Product>().ToTable("products").Property(product => product.Stock).HasColumnName("stock");
    }

    private sealed class Product
    {
        public int Id { get; set; }

        public int Stock { get; set; }
    }
}
