using Microsoft.Data.SqlClient;

namespace RedisLocking.EntityFrameworkCore.Tests.SqlServer;

/// <summary>With multiple active result sets, a loop over a query can write, but it can't begin a transaction (error 3988).</summary>
[Trait("Category", "Databases")]
[Tier.System]
public sealed class OpenReaderTests(Databases databases) : SqlServerShopTest(databases)
{
    public static TheoryData<string> WriteKinds => ["bulk", "save"];

    [Theory]
    [MemberData(nameof(WriteKinds))]
    public async Task Write_in_a_loop_over_a_query_succeeds_and_is_logged_once(string writeKind)
    {
        StartWithMultipleResultSets();

        await RunLockedAsync(() => ForEachProductAsync(product => WriteAsync(writeKind, product)));
        await RunLockedAsync(() => ForEachProductAsync(product => WriteAsync(writeKind, product)));

        await StockShouldBeAsync(98);
        UnguardedSqlWarnings.ShouldBe(1);
    }

    [Theory]
    [MemberData(nameof(WriteKinds))]
    public async Task Write_in_a_loop_over_a_query_is_rejected_after_a_newer_holder(string writeKind)
    {
        StartWithMultipleResultSets();

        await Should.ThrowAsync<LockLostException>(() => RunLockedAsync(() => ForEachProductAsync(async product =>
        {
            await RecordNewerTokenAsync(NewerLease);
            await WriteAsync(writeKind, product);
        })));

        await StockShouldBeAsync(100);
    }

    [Theory]
    [MemberData(nameof(WriteKinds))]
    public async Task Write_after_a_loop_over_a_query_is_not_logged(string writeKind)
    {
        StartWithMultipleResultSets();

        await RunLockedAsync(async () =>
        {
            await ForEachProductAsync(_ => Task.CompletedTask);
            await WriteAsync(writeKind, Db.Products.Local.Single());
        });

        await StockShouldBeAsync(99);
        UnguardedSqlWarnings.ShouldBe(0);
    }

    private void StartWithMultipleResultSets() => Start(database: Database with
    {
        ConnectionString = new SqlConnectionStringBuilder(Database.ConnectionString) { MultipleActiveResultSets = true }.ConnectionString,
    });

    private async Task ForEachProductAsync(Func<Product, Task> body)
    {
        Db.ChangeTracker.Clear();
        await foreach (var product in Db.Products.Where(product => product.Id == Id).AsAsyncEnumerable())
            await body(product);
    }

    // EF Core saves a single row without a transaction.
    private Task WriteAsync(string writeKind, Product product)
    {
        if (writeKind == "bulk")
            return BuyInBulkAsync(Db);

        product.Stock--;
        return Db.SaveChangesAsync();
    }
}
