using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.OwnTransactions;

/// <summary>Verifies that a lease is held exactly as long as its work needs it, and that losing it doesn't in itself reject a write.</summary>
public abstract class LeaseLifeContract(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Fact]
    public async Task A_lost_lease_writes_as_long_as_no_later_holder_has_claimed()
    {
        Start();

        await LockedAsync(async () =>
        {
            await BuyAsync(Db);
            Locks.Lose();
            await BuyAsync(Db);
        });

        await StockShouldBeAsync(98);
        Log.CountEvent(109).ShouldBe(1);
    }

    [Fact]
    public async Task A_lease_that_was_lost_days_ago_is_refused_although_its_row_is_gone()
    {
        Start();

        await LockedAsync(async () =>
        {
            await ChangeAsync();
            Locks.Lose();
            Time.Advance(TimeSpan.FromDays(2));
            await TestDatabase.ScalarAsync(Own(Database.NewShop()), "DELETE FROM lock_fence");
            await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task The_next_change_of_a_saved_entity_does_not_depend_on_the_ended_lock()
    {
        Start();
        FakeLease later = null!;
        await LockedAsync(() =>
        {
            later = Later;
            return ChangeAsync();
        });
        await Db.SaveChangesAsync();
        await BuyElsewhereAsync(later);

        await Should.NotThrowAsync(() => BuyAsync(Db));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Unsaved_changes_keep_the_lock_until_they_are_committed(bool hasTransaction)
    {
        Start();
        await LockedAsync(ChangeAsync);
        await LockedAsync(ChangeAsync);
        (await IsFreeAsync()).ShouldBeFalse();

        await using var transaction = hasTransaction ? await Db.Database.BeginTransactionAsync() : null;
        await Db.SaveChangesAsync();
        (await IsFreeAsync()).ShouldBe(!hasTransaction);
        await (transaction?.CommitAsync() ?? Task.CompletedTask);

        (await IsFreeAsync()).ShouldBeTrue();
        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Changes_that_are_never_saved_keep_the_lock_until_the_scope_ends()
    {
        Start();
        var locks = Locks;
        await LockedAsync(ChangeAsync);

        await ((IAsyncDisposable)Scope).DisposeAsync();

        locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task In_a_long_scope_they_keep_it_for_one_TTL_and_their_save_is_still_fenced()
    {
        Start();
        FakeLease later = null!;
        await LockedAsync(() =>
        {
            later = Later;
            return ChangeAsync();
        });

        Time.Advance(LeaseOptions.DefaultTtl);

        Locks.Held.ShouldBeEmpty();
        await BuyElsewhereAsync(later);
        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_handler_that_throws_keeps_no_lock_and_its_retry_saves_unless_a_holder_came_between(bool hasRival)
    {
        Start();
        await Should.ThrowAsync<FormatException>(() => LockedAsync(async () =>
        {
            await ChangeAsync();
            throw new FormatException();
        }));

        await using (var rival = await Locks.Mutex($"product:{Id}").AcquireAsync(TimeSpan.Zero))
            await (hasRival ? BuyElsewhereAsync(rival) : Task.CompletedTask);
        var failure = await Record.ExceptionAsync(() => LockedAsync(() => BuyAsync(Db)));

        (failure is LockLostException).ShouldBe(hasRival);
        await StockShouldBeAsync(hasRival ? 99 : 98);
    }

    [Fact]
    public async Task A_context_from_a_factory_keeps_no_lock_and_its_later_save_is_reported()
    {
        Start();
        var background = NewContext();
        FakeLease later = null!;
        await LockedAsync(async () =>
        {
            background.Add(new Product { Id = -Id, Stock = await background.Products.CountAsync() });
            later = Later;
        });

        (await IsFreeAsync()).ShouldBeTrue();
        await BuyElsewhereAsync(later);

        (await background.SaveChangesAsync()).ShouldBe(1);
        Log.CountEvent(113).ShouldBe(1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_transaction_lends_no_permit_of_a_rate_limit(bool isFenced)
    {
        Start();
        var sent = 0;

        await InTransactionAsync(isFenced, async () =>
        {
            for (var mail = 0; mail < 5; mail++)
            {
                if (await Record.ExceptionAsync(() => LockedAsync(() => Task.FromResult(sent++), new Mail(Id))) is { } refusal)
                    refusal.ShouldBeOfType<LockConflictException>();
            }
        });

        sent.ShouldBe(2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_transaction_can_take_the_write_lock_after_the_read_lock(bool isFenced)
    {
        Start();

        await InTransactionAsync(isFenced, async () =>
        {
            await LockedAsync(() => Db.Products.CountAsync(), new Look(Id));
            await LockedAsync(() => BuyAsync(Db), new Rewrite(Id));
        });

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Tests_whose_fake_clocks_start_at_the_same_time_can_share_a_database()
    {
        var start = Time.GetUtcNow();
        for (var test = 0; test < 3; test++)
        {
            Time = new ManualTime(start);
            Start();
            await LockedAsync(() => BuyAsync(Db));
            Time.Advance(TimeSpan.FromHours(1));
            await LockedAsync(() => BuyAsync(Db));
        }

        await StockShouldBeAsync(94);
    }

    private async Task ChangeAsync() => (await Db.Products.SingleAsync(product => product.Id == Id)).Stock--;

    private async Task InTransactionAsync(bool isFenced, Func<Task> work)
    {
        await using IDbContextTransaction? transaction = isFenced ? null : await Db.Database.BeginTransactionAsync();
        await (isFenced ? LockedAsync(work, new FencedSell(-Id)) : work());
        await (transaction?.CommitAsync() ?? Task.CompletedTask);
    }
}

[Tier.Unit]
public sealed class SqliteLeaseLifeTests(Databases databases) : LeaseLifeContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlLeaseLifeTests(Databases databases) : LeaseLifeContract(databases, Provider.PostgreSql);
