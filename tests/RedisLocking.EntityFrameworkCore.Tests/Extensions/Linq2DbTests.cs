using LinqToDB;
using LinqToDB.EntityFrameworkCore;

namespace RedisLocking.EntityFrameworkCore.Tests.Extensions;

/// <summary>Tests <c>AddFence</c> with the EF Core bridge of linq2db, which sends its commands directly through the context's connection.</summary>
public abstract class Linq2DbTests(Databases databases, Provider provider) : StockTest(databases, provider)
{
    public enum Write
    {
        Update,
        Delete,
        BulkCopy,
    }

    public static TheoryData<Write> Writes => [.. Enum.GetValues<Write>()];

    [Fact]
    public async Task Query_and_update_work_without_a_lock()
    {
        await WriteAsync(Write.Update);

        Db.Items.Where(item => item.Quantity == 9).ToLinqToDB().ToList().ShouldHaveSingleItem();
        Scope.Log.CountEvent(LogEventIds.ConnectionOpened).ShouldBe(0);
    }

    [Fact]
    public async Task Untracked_query_under_a_lock_returns_the_current_values()
    {
        await Db.Items.LoadAsync();
        await SetQuantityElsewhereAsync(6);

        await Scope.RunLockedAsync(async () => (await Db.Items.AsNoTracking().ToListAsyncLinqToDB())[0].Quantity.ShouldBe(6));
    }

    [Fact]
    public async Task Tracking_query_does_not_reload_an_entity_but_a_save_that_would_lose_an_update_is_rejected()
    {
        await Db.Items.LoadAsync();
        await SetQuantityElsewhereAsync(6);

        await Should.ThrowAsync<DbUpdateConcurrencyException>(() => Scope.RunLockedAsync(async () =>
        {
            (await Db.Items.ToListAsyncLinqToDB())[0].Quantity--;
            await Db.SaveChangesAsync();
        }));

        StoredQuantity.ShouldBe(6);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Write_in_a_transaction_is_committed_under_a_lock(bool isFenced)
    {
        await Scope.RunLockedAsync(() => isFenced ? WriteAsync(Write.Update) : WriteInTransactionAsync(Write.Update), isFenced);

        StoredQuantity.ShouldBe(9);
        Scope.Log.CountEvent(LogEventIds.ConnectionOpened).ShouldBe(0);
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Write_in_a_transaction_is_rejected_after_a_newer_holder_has_used_the_database(Write write)
    {
        var failure = await Should.ThrowAsync<Exception>(() => Scope.RunLockedAsync(async () =>
        {
            await Db.Items.LoadAsync();
            await Scope.SupersedeLeaseAsync();
            await WriteInTransactionAsync(write);
        }));

        failure.ShouldBeOfType<LockLostException>();
        StoredQuantity.ShouldBe(10);
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Write_in_a_fenced_handler_is_rolled_back_with_it(Write write)
    {
        await Should.ThrowAsync<TimeoutException>(() => Scope.RunLockedAsync(
            async () =>
            {
                await WriteAsync(write);
                throw new TimeoutException();
            },
            isFenced: true));

        StoredQuantity.ShouldBe(10);
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Write_outside_of_a_transaction_logs_a_warning_under_a_lock(Write write)
    {
        await Scope.RunLockedAsync(() => WriteAsync(write));

        StoredQuantity.ShouldNotBe(10);
        Scope.Log.CountEvent(LogEventIds.ConnectionOpened).ShouldBe(1);
    }

    private async Task WriteInTransactionAsync(Write write)
    {
        await using var transaction = await Db.Database.BeginTransactionAsync();
        await WriteAsync(write);
        await transaction.CommitAsync();
    }

    private Task WriteAsync(Write write) => write switch
    {
        Write.Update => Db.Items.ToLinqToDBTable().Set(item => item.Quantity, item => item.Quantity - 1).UpdateAsync(),
        Write.Delete => Db.Items.ToLinqToDBTable().DeleteAsync(),
        _ => Db.BulkCopyAsync(new LinqToDB.Data.BulkCopyOptions { KeepIdentity = true }, [new StockItem { Id = 2 }]),
    };
}

[Tier.Unit]
public sealed class SqliteLinq2DbTests(Databases databases) : Linq2DbTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlLinq2DbTests(Databases databases) : Linq2DbTests(databases, Provider.PostgreSql);
