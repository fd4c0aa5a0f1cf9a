using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Verifies that a lease is held exactly as long as its work needs it, and that losing it doesn't in itself reject a write.</summary>
public abstract class LeaseLifetimeContract(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    [Fact]
    public async Task Lost_lease_can_write_until_a_newer_holder_records_its_token()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await BuyAsync(Db);
            Locks.Lose();
            await BuyAsync(Db);
        });

        await StockShouldBeAsync(98);

        // Each purchase commits separately. A second commit under one lease logs a warning, because a newer holder could write between the two.
        Log.CountEvent(LogEventIds.SecondCommit).ShouldBe(1);
    }

    [Fact]
    public async Task Lease_that_was_lost_days_ago_is_rejected_even_if_its_fence_row_was_removed()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await ChangeWithoutSavingAsync();
            Locks.Lose();
            Time.Advance(TimeSpan.FromDays(2));
            await TestDatabase.ExecuteScalarAsync(DisposeAfterTest(Database.NewShop()), "DELETE FROM lock_fence");
            await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Later_change_to_a_saved_entity_does_not_depend_on_the_released_lock()
    {
        Start();
        var newerLease = await LeaveUnsavedChangeAndGetNewerLeaseAsync();
        await Db.SaveChangesAsync();
        await BuyElsewhereAsync(newerLease);

        await Should.NotThrowAsync(() => BuyAsync(Db));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Unsaved_changes_hold_the_lock_until_they_are_committed(bool hasTransaction)
    {
        Start();

        // The unsaved changes of the first request still hold the lock. The second request is in the same scope, so it reuses that lease.
        await RunLockedAsync(ChangeWithoutSavingAsync);
        await RunLockedAsync(ChangeWithoutSavingAsync);
        (await IsFreeAsync()).ShouldBeFalse();

        await using var transaction = hasTransaction ? await Db.Database.BeginTransactionAsync() : null;
        await Db.SaveChangesAsync();
        (await IsFreeAsync()).ShouldBe(!hasTransaction);
        if (transaction is not null)
            await transaction.CommitAsync();

        (await IsFreeAsync()).ShouldBeTrue();
        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Changes_that_are_never_saved_hold_the_lock_until_the_scope_is_disposed()
    {
        Start();
        var locks = Locks;
        await RunLockedAsync(ChangeWithoutSavingAsync);

        await ((IAsyncDisposable)Scope).DisposeAsync();

        locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Unsaved_changes_hold_the_lock_for_one_TTL_and_their_later_save_is_still_fenced()
    {
        Start();
        var newerLease = await LeaveUnsavedChangeAndGetNewerLeaseAsync();

        Time.Advance(LeaseOptions.DefaultTtl);

        Locks.Held.ShouldBeEmpty();
        await BuyElsewhereAsync(newerLease);
        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Failed_handler_releases_its_lock_and_its_retry_saves_unless_another_holder_has_written(bool otherHolderWrites)
    {
        Start();
        await Should.ThrowAsync<FormatException>(() => RunLockedAsync(async () =>
        {
            await ChangeWithoutSavingAsync();
            throw new FormatException();
        }));

        await using (var otherHolder = await Locks.Mutex($"product:{Id}").AcquireAsync(TimeSpan.Zero))
        {
            if (otherHolderWrites)
                await BuyElsewhereAsync(otherHolder);
        }

        var failure = await Record.ExceptionAsync(() => RunLockedAsync(() => BuyAsync(Db)));

        (failure is LockLostException).ShouldBe(otherHolderWrites);

        // Either only the other holder's purchase is stored, or the retry saves its own change together with the failed handler's unsaved change.
        await StockShouldBeAsync(otherHolderWrites ? 99 : 98);
    }

    [Fact]
    public async Task Factory_context_does_not_hold_the_lock_and_its_late_save_is_logged()
    {
        Start();
        var background = NewContext();
        FakeLease newerLease = null!;
        await RunLockedAsync(async () =>
        {
            background.Add(new Product { Id = OtherProductId, Stock = await background.Products.CountAsync() });
            newerLease = NewerLease; // Available only while the handler holds the lock.
        });

        (await IsFreeAsync()).ShouldBeTrue();
        await BuyElsewhereAsync(newerLease);

        (await background.SaveChangesAsync()).ShouldBe(1);
        Log.CountEvent(LogEventIds.SavedAfterRequest).ShouldBe(1);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Requests_in_one_transaction_do_not_reuse_a_permit_with_MinHold(bool isFenced)
    {
        Start();
        var sent = 0;

        await InTransactionAsync(isFenced, async () =>
        {
            // The lock has two permits, and each is held for at least ten minutes, so only two of the five requests can run.
            for (var mail = 0; mail < 5; mail++)
            {
                var rejection = await Record.ExceptionAsync(() => RunLockedAsync(SendAsync, new Mail(Id)));
                rejection?.ShouldBeOfType<LockConflictException>();
            }
        });

        sent.ShouldBe(2);

        Task SendAsync()
        {
            sent++;
            return Task.CompletedTask;
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Transaction_can_acquire_the_write_lock_after_the_read_lock(bool isFenced)
    {
        Start();

        await InTransactionAsync(isFenced, async () =>
        {
            await RunLockedAsync(() => Db.Products.CountAsync(), new Inspect(Id));
            await RunLockedAsync(() => BuyAsync(Db), new Rewrite(Id));
        });

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Tests_whose_fake_clocks_start_at_the_same_time_can_share_a_database()
    {
        var start = Time.GetUtcNow();

        // Each iteration simulates one test, whose clock starts before the time of the previous test's last write.
        for (var test = 0; test < 3; test++)
        {
            Time = new ManualTime(start);
            Start();
            await RunLockedAsync(() => BuyAsync(Db));
            Time.Advance(TimeSpan.FromHours(1));
            await RunLockedAsync(() => BuyAsync(Db));
        }

        await StockShouldBeAsync(94); // Three iterations with two purchases each.
    }

    private async Task ChangeWithoutSavingAsync()
    {
        var product = await Db.Products.SingleAsync(row => row.Id == Id);
        product.Stock--;
    }

    /// <summary>Runs a locked request that leaves an unsaved change, and returns the lease of a holder that acquires the lock after it.</summary>
    private async Task<FakeLease> LeaveUnsavedChangeAndGetNewerLeaseAsync()
    {
        FakeLease newerLease = null!;
        await RunLockedAsync(() =>
        {
            newerLease = NewerLease;
            return ChangeWithoutSavingAsync();
        });
        return newerLease;
    }

    /// <summary>Runs the work in the transaction of a fenced request for another product, or in an application-managed transaction.</summary>
    private async Task InTransactionAsync(bool isFenced, Func<Task> work)
    {
        if (isFenced)
        {
            await RunLockedAsync(work, new FencedSell(OtherProductId));
            return;
        }

        await using IDbContextTransaction transaction = await Db.Database.BeginTransactionAsync();
        await work();
        await transaction.CommitAsync();
    }
}

[Tier.Unit]
public sealed class SqliteLeaseLifetimeTests(Databases databases) : LeaseLifetimeContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlLeaseLifetimeTests(Databases databases) : LeaseLifetimeContract(databases, Provider.PostgreSql);
