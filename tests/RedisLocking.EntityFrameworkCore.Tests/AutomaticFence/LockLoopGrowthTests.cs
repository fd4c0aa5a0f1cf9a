using RedisLocking.EntityFrameworkCore.Tests.Oracle;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Verifies that the cost of a transaction grows at most linearly with the locks that it acquires one by one.</summary>
[Tier.System]
public sealed class LockLoopGrowthTests(Databases databases) : ShopTest(databases, Provider.PostgreSql)
{
    private const int FewLocks = 50;
    private const int ManyLocks = 500;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Transaction_with_ten_times_the_locks_allocates_at_most_twelve_times_as_much(bool usesSave)
    {
        // The test provider isn't used, because it copies all held leases for each acquisition.
        var services = new ServiceCollection().AddLogging().AddRedisLocks().AddInMemoryLocking().AddDbContext<ShopDb>(Database.Configure);
        var application = Build(services.AddFence<ShopDb>());

        // The first transaction compiles the queries.
        await MeasureAsync(FewLocks);
        var few = await MeasureAsync(FewLocks);
        var many = await MeasureAsync(ManyLocks);

        TestContext.Current.TestOutputHelper!.WriteLine($"{few} bytes for {FewLocks} locks, {many} for {ManyLocks}.");
        many.ShouldBeLessThanOrEqualTo(12 * few);
        await StockShouldBeAsync(100 - FewLocks - FewLocks - ManyLocks);

        Task<long> MeasureAsync(int lockCount) => AllocationMeter.MeasureAsync(() => BuyUnderEachLockAsync(application, lockCount, usesSave));
    }

    // The purchases change one product, because change detection allocates for every tracked entity, with or without the fence.
    private async Task BuyUnderEachLockAsync(ServiceProvider application, int lockCount, bool usesSave)
    {
        await using var scope = application.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        await using var transaction = await db.Database.BeginTransactionAsync();
        for (var index = 0; index < lockCount; index++)
            await db.RunLockedAsync($"order:{NewId()}", TimeSpan.FromSeconds(5), _ => usesSave ? BuyAsync(db) : BuyInBulkAsync(db));
        await transaction.CommitAsync();
    }
}
