using System.Transactions;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Tests application-managed transactions, both inside a fenced handler and around it.</summary>
public abstract class OwnTransactionContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    [Fact]
    public async Task The_guard_of_a_nested_lock_does_not_save_what_a_rollback_has_given_up()
    {
        await ShouldRefuseAsync(() => RunAsync(async fenced =>
        {
            await using (await Db.Database.BeginTransactionAsync())
                (await Db.Products.FindAsync(Id))!.Stock = 0;
            await fenced.GuardAsync(FakeLease.New());
        }), "remain from a failed save or a rollback");

        await StockShouldBeAsync(100);
    }

    [Theory]
    [InlineData("dispose")]
    [InlineData("rollback")]
    [InlineData("savepoint")]
    public async Task A_rollback_that_undoes_earlier_changes_which_a_nested_guard_has_saved_fails_the_transaction(string how)
    {
        await ShouldRefuseAsync(() => RunAsync(async fenced =>
        {
            await BuyInBulkAsync(Db);
            Db.Add(new Product { Id = -Id });
            await using (var own = await Db.Database.BeginTransactionAsync())
            {
                await own.CreateSavepointAsync("inner");
                await fenced.GuardAsync(FakeLease.New());
                if (how == "rollback")
                    await own.RollbackAsync();
                if (how == "savepoint")
                    await own.RollbackToSavepointAsync("inner");
            }

            await Db.SaveChangesAsync();
        }), "from before the savepoint: Product is Added");

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task A_rollback_of_a_fenced_request_with_its_senders_changes_fails_the_transaction_from_before_the_lock()
    {
        await using var transaction = await Db.Database.BeginTransactionAsync();
        await Db.GuardAsync(FakeLease.New());
        (await Db.Products.FindAsync(Id))!.Stock = 50;
        await transaction.CreateSavepointAsync("before");
        await RunAsync(_ => Task.CompletedTask);

        await transaction.RollbackToSavepointAsync("before");

        await ShouldRefuseAsync(() => transaction.CommitAsync(), "from before the savepoint: Product is Modified");
    }

    [Fact]
    public async Task A_nested_guard_may_save_inside_a_savepoint_that_commits_or_that_has_only_its_own_changes()
    {
        await RunAsync(async fenced =>
        {
            var product = await Db.Products.FindAsync(Id);
            product!.Stock = 50;
            await using (var own = await Db.Database.BeginTransactionAsync())
            {
                await fenced.GuardAsync(FakeLease.New());
                await own.CommitAsync();
            }

            await using (await Db.Database.BeginTransactionAsync())
            {
                product.Stock = 0;
                await fenced.GuardAsync(FakeLease.New());
            }
        });

        await StockShouldBeAsync(50);
    }

    [Fact]
    public async Task A_nested_guard_refuses_a_change_of_a_value_that_was_rolled_back()
    {
        await ShouldRefuseAsync(() => RunAsync(async fenced =>
        {
            await using (await Db.Database.BeginTransactionAsync())
                await BuyAsync(Db);
            (await Db.Products.FindAsync(Id))!.Stock--;
            await fenced.GuardAsync(FakeLease.New());
        }), "remain from a failed save or a rollback");

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Unsaved_change_after_a_rollback_and_a_save_makes_the_next_save_fail()
    {
        await RunAsync(async _ =>
        {
            var product = await Db.Products.FindAsync(Id);
            await using (await Db.Database.BeginTransactionAsync())
                product!.Stock = 0;
            await Db.SaveChangesAsync();
            product.Stock = 1;
        });

        await ShouldRefuseAsync(() => Db.SaveChangesAsync(), "unsaved changes");
        await StockShouldBeAsync(0);
    }

    [Fact]
    public async Task A_commit_inside_the_handler_waits_for_the_fenced_one()
    {
        await RunAsync(async _ =>
        {
            await using (var transaction = await Db.Database.BeginTransactionAsync(IsolationLevel.ReadCommitted))
            {
                Db.Database.CurrentTransaction.ShouldBeSameAs(transaction);
                await BuyAsync(Db);
                await transaction.CommitAsync();
            }

            Db.Database.BeginTransaction();
            await BuyAsync(Db);
            Db.Database.CommitTransaction();
            await StockShouldBeAsync(100);
        });

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task A_rollback_inside_the_handler_undoes_only_its_own_part()
    {
        await RunAsync(async _ =>
        {
            await BuyAsync(Db);
            await using (await Db.Database.BeginTransactionAsync())
            {
                Db.Database.BeginTransaction();
                await BuyAsync(Db);
                Db.Database.RollbackTransaction();
                await BuyAsync(Db);
                (await Db.Products.FindAsync(Id))!.Stock = 0;
            }
        });

        await StockShouldBeAsync(99);
        (await Db.Products.FindAsync(Id))!.Stock.ShouldBe(99);
    }

    [Fact]
    public async Task A_rollback_inside_the_handler_does_not_undo_the_guard_of_a_nested_request()
    {
        var nested = FakeLease.New().Next;

        await RunAsync(async transaction =>
        {
            await using (await Db.Database.BeginTransactionAsync())
                await transaction.GuardAsync(nested);
        });

        await Should.ThrowAsync<LockLostException>(() => BuyElsewhereAsync(nested with { Token = 1 }));
    }

    [Fact]
    public Task A_transaction_that_the_handler_leaves_open_fails_the_commit() =>
        ShouldRefuseAsync(() => RunAsync(_ => Db.Database.BeginTransactionAsync()), "without ending a transaction");

    [Fact]
    public Task A_stricter_isolation_level_is_refused_inside_the_handler() =>
        RunAsync(_ => ShouldRefuseAsync(() => Db.Database.BeginTransactionAsync(IsolationLevel.Snapshot), "cannot be Snapshot"));

    [Theory]
    [InlineData("commit")]
    [InlineData("rollback")]
    [InlineData("dispose")]
    [InlineData("forget")]
    public async Task The_handler_cannot_end_the_fenced_transaction(string end)
    {
        await Should.ThrowAsync<InvalidOperationException>(() => RunAsync(async _ =>
        {
            await BuyAsync(Db);
            await Record.ExceptionAsync(() => end switch
            {
                "commit" => Db.Database.CommitTransactionAsync(),
                "rollback" => Db.Database.RollbackTransactionAsync(),
                "dispose" => Db.Database.CurrentTransaction!.DisposeAsync().AsTask(),
                _ => Db.Database.UseTransactionAsync(null),
            });
            await ShouldRefuseWritesAsync(Db);
        }));

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task A_TransactionScope_inside_the_handler_is_refused()
    {
        await ShouldRefuseAsync(() => RunAsync(async _ =>
        {
            await BuyAsync(Db);
            using var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled);
            await BuyInBulkAsync(Db);
            scope.Complete();
        }), "TransactionScope");

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task A_transaction_from_before_the_lock_is_joined_and_keeps_only_the_handlers_that_succeed()
    {
        await using (var transaction = await Db.Database.BeginTransactionAsync())
        {
            await RunAsync(_ => BuyAsync(Db));
            await Should.ThrowAsync<FormatException>(() => RunAsync(async _ =>
            {
                await BuyAsync(Db);
                throw new FormatException();
            }));
            await RunAsync(_ => BuyAsync(Db));
            await StockShouldBeAsync(100);
            await transaction.CommitAsync();
        }

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task A_refusal_fails_the_transaction_from_before_the_lock()
    {
        await BuyElsewhereAsync(Lease.Next);

        await using (var transaction = await Db.Database.BeginTransactionAsync())
        {
            await BuyInBulkAsync(Db);
            await Should.ThrowAsync<LockLostException>(() => RunAsync(_ => BuyAsync(Db)));
            await ShouldRefuseWritesAsync(Db);
            await Should.ThrowAsync<LockLostException>(() => transaction.CommitAsync());
            await transaction.RollbackAsync();
        }

        await BuyInBulkAsync(Db);
        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task A_TransactionScope_from_before_the_lock_is_joined_where_the_driver_can()
    {
        using (var scope = new TransactionScope(TransactionScopeAsyncFlowOption.Enabled))
        {
            if (Database.Provider == Provider.Sqlite)
            {
                await ShouldRefuseAsync(() => RunAsync(_ => BuyAsync(Db)), "ambient transaction");
                return;
            }

            await RunAsync(_ => BuyAsync(Db));
            scope.Complete();
        }

        await BuyInBulkAsync(Db);
        await StockShouldBeAsync(98);
    }
}

[Tier.System]
public sealed class PostgreSqlOwnTransactionTests(Databases databases) : OwnTransactionContract(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorOwnTransactionTests(Databases databases) : OwnTransactionContract(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataOwnTransactionTests(Databases databases) : OwnTransactionContract(databases, Provider.MySqlData);

[Tier.Unit]
public sealed class SqliteOwnTransactionTests(Databases databases) : OwnTransactionContract(databases, Provider.Sqlite);
