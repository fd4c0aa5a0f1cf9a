using Microsoft.Data.SqlClient;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>The base class for tests with a dedicated product, whose stock is 100, and an application that has called <c>AddFence</c>.</summary>
public abstract class ShopTest(Databases databases, Provider provider) : IAsyncLifetime
{
    private static int _lastId;

    private readonly Stack<IAsyncDisposable> _disposables = [];

    private protected static IFencedWork Fenced { get; } = new FencedAttribute<ShopDb>();

    protected Databases Databases => databases;

    protected TestDatabase Database { get; private set; } = null!;

    /// <summary>Gets the ID of this test's product. It's positive and unique, so a test can use <c>-Id</c> for a second product.</summary>
    protected int Id { get; } = NewId();

    protected FakeLease Lease { get; } = FakeLease.New();

    /// <summary>Gets or sets the services of one request.</summary>
    protected IServiceProvider Scope { get => field ??= NewScope(); set; }

    protected ShopDb Db => Scope.GetRequiredService<ShopDb>();

    public async ValueTask InitializeAsync()
    {
        Database = await databases.GetForClassAsync(provider, GetType(), database => database.NewShop());
        await using var db = Database.NewShop();

        // A pooled SqlClient connection retains the isolation level of a previous test. A read would then wait for an open transaction.
        if (db.Database.GetDbConnection() is SqlConnection pooled)
            SqlConnection.ClearPool(pooled);
        db.Add(new Product { Id = Id, Stock = 100 });
        await db.SaveChangesAsync();
    }

    public async ValueTask DisposeAsync()
    {
        while (_disposables.TryPop(out var disposable))
            await disposable.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected static int NewId() => Interlocked.Increment(ref _lastId);

    protected T DisposeAfterTest<T>(T disposable)
        where T : IAsyncDisposable
    {
        _disposables.Push(disposable);
        return disposable;
    }

    protected ServiceProvider Build(IServiceCollection services) => DisposeAfterTest(services.BuildServiceProvider(validateScopes: true));

    /// <summary>Builds a service provider and creates a scope. Both are disposed after the test.</summary>
    protected IServiceProvider CreateScope(IServiceCollection services)
    {
        var scope = Build(services).CreateAsyncScope();
        return DisposeAfterTest(scope).ServiceProvider;
    }

    protected IServiceProvider NewScope(Action<DbContextFencingOptions>? configure = null, TestDatabase? database = null)
    {
        var services = new ServiceCollection()
            .AddLogging()
            .AddDbContextFactory<ShopDb>((database ?? Database).Configure)
            .AddFence<ShopDb>(options =>
            {
                options.StoreAnswers = true;
                configure?.Invoke(options);
            });
        return CreateScope(services);
    }

    /// <summary>Guards the transaction, calls the handler, and commits, as an adapter would.</summary>
    private protected Task RunAsync(Func<IFencedTransaction, Task> handler, ILockLease? lease = null, IServiceProvider? scope = null) =>
        Fenced.RunAsync(scope ?? Scope, async transaction =>
        {
            await transaction.GuardAsync(lease ?? Lease);
            await handler(transaction);
            await transaction.CommitAsync();
            return true;
        });

    protected async Task BuyAsync(ShopDb db)
    {
        var product = await db.Products.SingleAsync(row => row.Id == Id);
        product.Stock--;
        await db.SaveChangesAsync();
    }

    protected Task BuyInBulkAsync(ShopDb db) =>
        db.Products.Where(product => product.Id == Id).ExecuteUpdateAsync(set => set.SetProperty(product => product.Stock, product => product.Stock - 1));

    protected Task BuyInSqlAsync(ShopDb db) => db.Database.ExecuteSqlAsync($"UPDATE products SET stock = stock - 1 WHERE id = {Id}");

    /// <summary>Simulates a purchase by another process.</summary>
    protected Task BuyElsewhereAsync(ILockLease lease) => Database.CommitElsewhereAsync(lease, BuyAsync);

    /// <summary>Asserts that every kind of write fails, as if the code had swallowed an exception and continued.</summary>
    protected async Task ShouldRejectWritesAsync(ShopDb db)
    {
        await Should.ThrowAsync<Exception>(() => BuyInBulkAsync(db));
        await Should.ThrowAsync<Exception>(() => BuyInSqlAsync(db));
        db.ChangeTracker.Clear();
        db.Update(new Product { Id = Id, Stock = 0 });
        await Should.ThrowAsync<Exception>(() => db.SaveChangesAsync());
        await Should.ThrowAsync<Exception>(() => BuyInBulkAsync(db));
    }

    protected async Task StockShouldBeAsync(int stock)
    {
        await using var db = Database.NewShop();
        var product = await db.Products.FindAsync(Id);
        product!.Stock.ShouldBe(stock);
    }

    protected static async Task ShouldRejectAsync(Func<Task> act, string reason)
    {
        var rejection = await Should.ThrowAsync<InvalidOperationException>(act);
        rejection.Message.ShouldContain(reason);
    }
}
