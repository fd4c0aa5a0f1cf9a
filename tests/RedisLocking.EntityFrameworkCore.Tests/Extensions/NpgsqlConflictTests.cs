using System.Data;
using System.Data.Common;
using RedisLocking.EntityFrameworkCore.Tests.Oracle;

namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>Verifies that a fenced context throws the exception of Npgsql's provider for a serialization failure.</summary>
[Tier.System]
public sealed class NpgsqlConflictTests(Databases databases)
{
#if EFCORE10
    private static readonly Type ProviderException = typeof(InvalidOperationException);
#else
    private static readonly Type ProviderException = typeof(DbUpdateConcurrencyException);
#endif

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, false)]
    [InlineData(true, true, false)]
    [InlineData(false, false, true)]
    [InlineData(true, true, true)]
    public async Task Serialization_failure_throws_the_same_exception_as_without_the_fence(bool addsFenceFirst, bool isLocked, bool isSynchronous)
    {
        var database = await databases.NewAsync(Provider.PostgreSql);
        var services = new ServiceCollection().AddLogging().AddTestLocking();
        if (addsFenceFirst)
            services.AddFence<StockDb>().AddDbContext<StockDb>(database.Configure);
        else
            services.AddDbContext<StockDb>(database.Configure).AddFence<StockDb>();
        await using var root = services.BuildServiceProvider();
        await using var scope = root.CreateAsyncScope();
        var fenced = scope.ServiceProvider.GetRequiredService<StockDb>();
        await using var plain = new StockDb(database.Options<StockDb>().Options);
        await using var other = new StockDb(database.Options<StockDb>().Options);
        await fenced.Database.EnsureCreatedAsync();
        other.Add(new StockItem { Id = 1 });
        await other.SaveChangesAsync();

        var plainFailure = await CauseConflictAsync(plain);
        var fencedFailure = isLocked ? await fenced.RunLockedAsync("item", TimeSpan.Zero, _ => CauseConflictAsync(fenced)) : await CauseConflictAsync(fenced);

        plainFailure.ShouldBeOfType(ProviderException);
        fencedFailure.ShouldBeOfType(ProviderException);
        fencedFailure.GetBaseException().ShouldBeAssignableTo<DbException>()!.SqlState.ShouldBe(SqlStates.SerializationFailure);

        async Task<Exception> CauseConflictAsync(StockDb db)
        {
            await using var transaction = await db.Database.BeginTransactionAsync(IsolationLevel.RepeatableRead);
            var item = await db.Items.SingleAsync();
            await other.Items.ExecuteUpdateAsync(set => set.SetProperty(row => row.Quantity, row => row.Quantity - 1));
            item.Quantity--;
            var failure = isSynchronous ? Record.Exception(() => db.SaveChanges()) : await Record.ExceptionAsync(() => db.SaveChangesAsync());
            db.ChangeTracker.Clear();
            return failure.ShouldNotBeNull();
        }
    }
}
