using System.Transactions;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.Idempotency;

/// <summary>
/// Tests which database work prevents the retry of a request that then throws. The database is the oracle: a retry must receive 410 if the stock has
/// changed, and must run if it hasn't.
/// </summary>
public abstract class ObservedCommitTests(Databases databases, Provider provider) : RetryTest(databases, provider)
{
    [Theory]
    [InlineData("unlocked", false)]
    [InlineData("locked", false)]
    [InlineData("locked", true)]
    public async Task Retry_receives_410_exactly_if_a_write_was_committed(string route, bool retries)
    {
        var database = Database with { Retries = retries };
        var app = DisposeAfterTest(await RetryApp.StartAsync(database.Configure));
        List<string> wrong = [];

        // A retrying execution strategy doesn't allow these transactions.
        var endings = retries ? CreateEndings().Take(1) : CreateEndings();
        foreach (var (ending, runAndEnd) in endings)
        {
            foreach (var (command, send) in CreateCommands())
            {
                var result = await RunAndThrowAsync(app, route, db => runAndEnd(db, send));
                if (result is not ((Gone, 1, 0) or (Ok, 0, 1)))
                    wrong.Add($"{command}, {ending}: {result}");
            }
        }

        wrong.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("unlocked")]
    [InlineData("locked")]
    [Tier.System]
    public async Task Retry_repeats_no_commit_after_a_loss_of_the_store(string route)
    {
        var app = await StartAsync();
        var restarted = await StartAsync();
        List<string> wrong = [];
        foreach (var (ending, runAndEnd) in CreateEndings())
        {
            foreach (var (command, send) in CreateCommands())
            {
                // The mark of a statement without an effect can be committed, and only the store records that a retry can replace it.
                var isStatement = command.Contains("no row", StringComparison.Ordinal) || command == "rejected raw SQL";
                var mayBeRejected = isStatement || (command == "a concurrency conflict" && Database.Provider == Provider.PostgreSql);
                var result = await RunAndThrowAsync(app, route, db => runAndEnd(db, send), restarted);
                if (result is not ((Gone, 1, 0) or (Ok, 0, 1)) && !(mayBeRejected && result == (Gone, 0, 0)))
                    wrong.Add($"{command}, {ending}: {result}");
            }
        }

        wrong.ShouldBeEmpty();
    }

    [Fact]
    public async Task Retry_without_the_fence_receives_410_exactly_if_EF_Core_has_committed_a_save()
    {
        var app = DisposeAfterTest(await RetryApp.StartAsync(Database.Configure, hasFence: false));
        List<string> wrong = [];
        foreach (var (ending, runAndEnd) in CreateEndings().Where(ending => ending.Name != "commit through the driver"))
        {
            foreach (var (command, send) in CreateSaves().Concat(CreateCommandsWithoutEffect()))
            {
                var result = await RunAndThrowAsync(app, "unlocked", db => runAndEnd(db, send));
                if (result is not ((Gone, 1, 0) or (Ok, 0, 1)))
                    wrong.Add($"{command}, {ending}: {result}");
            }
        }

        wrong.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("unlocked")]
    [InlineData("locked")]
    public async Task Later_work_without_an_effect_does_not_hide_a_commit(string route)
    {
        var app = await StartAsync();
        foreach (var (command, send) in CreateCommandsWithoutEffect())
        {
            var result = await RunAndThrowAsync(app, route, async db =>
            {
                await BuyAsync(db);
                db.ChangeTracker.Clear();
                await send(db);
            });

            result.ShouldBe((Gone, 1, 0), command);
        }
    }

    [Fact]
    public async Task Commit_of_a_later_transaction_does_not_count_the_writes_of_a_disposed_one()
    {
        var result = await RunAndThrowAsync(await StartAsync(), "unlocked", async db =>
        {
            await db.Database.OpenConnectionAsync();
            await using (await db.Database.BeginTransactionAsync())
                await BuyAsync(db);

            await using var second = await db.Database.BeginTransactionAsync();
            await second.CommitAsync();
        });

        result.ShouldBe((Ok, 0, 1));
    }

    [Fact]
    public async Task Rejected_second_statement_keeps_the_key_if_the_first_is_committed()
    {
        var result = await RunAndThrowAsync(await StartAsync(), "unlocked", db =>
            db.Database.ExecuteSqlAsync($"UPDATE products SET stock = stock - 1 WHERE id = {Id}; INSERT INTO products (id, stock) VALUES ({Id}, 1)"));

        result.ShouldBe(Database.Provider == Provider.PostgreSql ? (Ok, 0, 1) : (Gone, 1, 0));
    }

    private IEnumerable<(string Name, Func<ShopDb, Task> Send)> CreateSaves()
    {
        yield return ("a save", BuyAsync);
        yield return ("a synchronous save", db => Task.FromResult(ChangeStock(db).SaveChanges()));
        yield return ("a save of two rows", db => Insert(ChangeStock(db), NewId()).SaveChangesAsync());
    }

    private IEnumerable<(string Name, Func<ShopDb, Task> Send)> CreateCommands()
    {
        foreach (var save in CreateSaves())
            yield return save;
        yield return ("a bulk update", BuyInBulkAsync);
        yield return ("raw SQL", BuyInSqlAsync);
        if (!Database.IsMySql)
            yield return ("a query that writes", db => UpdateWithQuery(db, Id).ToListAsync());
        foreach (var command in CreateCommandsWithoutEffect())
            yield return command;
    }

    private IEnumerable<(string Name, Func<ShopDb, Task> Send)> CreateCommandsWithoutEffect()
    {
        yield return ("a query", db => QueryProduct(db).ToListAsync());
        yield return ("a raw query", db => db.Products.FromSql($"SELECT * FROM products").Where(product => product.Id == Id).ToListAsync());
        yield return ("an empty save", db => db.SaveChangesAsync());
        yield return ("a rejected save", db => Insert(db, Id).SaveChangesAsync());
        yield return ("a rejected save of two rows", db => Insert(Insert(db, Id), NewId()).SaveChangesAsync());
        yield return ("a concurrency conflict", db => db.Update(new Product { Id = -Id }).Context.SaveChangesAsync());
        yield return ("a canceled save", db => ChangeStock(db).SaveChangesAsync(new CancellationToken(canceled: true)));
        yield return ("a bulk delete of no row", db => db.Products.Where(product => product.Id == -Id).ExecuteDeleteAsync());
        yield return ("raw SQL that changes no row", db => db.Database.ExecuteSqlAsync($"UPDATE products SET stock = 0 WHERE id = {-Id}"));
        yield return ("rejected raw SQL", db => db.Database.ExecuteSqlAsync($"INSERT INTO products (id, stock) VALUES ({Id}, 1)"));
    }

    private IEnumerable<(string Name, Func<ShopDb, Func<ShopDb, Task>, Task> RunAndEnd)> CreateEndings()
    {
        yield return ("autocommit", (db, send) => send(db));
        yield return ("commit", InTransaction(transaction => transaction.CommitAsync()));
        yield return ("rollback", InTransaction(transaction => transaction.RollbackAsync()));
        yield return ("disposal", InTransaction(_ => Task.CompletedTask));
        yield return ("canceled commit", InTransaction(transaction => transaction.CommitAsync(new CancellationToken(canceled: true))));
        yield return ("commit through the driver", InTransaction(transaction => transaction.GetDbTransaction().CommitAsync()));
        yield return ("disposal after GetDbTransaction", InTransaction(transaction => Task.FromResult(transaction.GetDbTransaction())));
        yield return ("rollback to a savepoint", RollBackToSavepointAsync);
        yield return ("commit after a failed save", CommitAfterFailedSaveAsync);
        yield return ("commit by another context", CommitInOtherContextAsync);
        if (Database.Provider == Provider.Sqlite)
            yield break;

        yield return ("completed scope", InScope(isCompleted: true));
        yield return ("aborted scope", InScope(isCompleted: false));
    }

    private static Func<ShopDb, Func<ShopDb, Task>, Task> InTransaction(Func<IDbContextTransaction, Task> end) => async (db, send) =>
    {
        await using var transaction = await db.Database.BeginTransactionAsync();

        // The application ignores a failed command, and still ends its transaction.
        _ = await Record.ExceptionAsync(() => send(db));
        await end(transaction);
    };

    private static Func<ShopDb, Func<ShopDb, Task>, Task> InScope(bool isCompleted) => async (db, send) =>
    {
        var options = new TransactionOptions { IsolationLevel = IsolationLevel.ReadCommitted };
        using var scope = new TransactionScope(TransactionScopeOption.Required, options, TransactionScopeAsyncFlowOption.Enabled);
        await send(db);
        if (isCompleted)
            scope.Complete();
    };

    private static async Task RollBackToSavepointAsync(ShopDb db, Func<ShopDb, Task> send)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await transaction.CreateSavepointAsync("before");
        await send(db);
        await transaction.RollbackToSavepointAsync("before");
        await transaction.CommitAsync();
    }

    private async Task CommitAfterFailedSaveAsync(ShopDb db, Func<ShopDb, Task> send)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await send(db);
        db.ChangeTracker.Clear();
        await Should.ThrowAsync<DbUpdateException>(() => Insert(db, Id).SaveChangesAsync());
        await transaction.CommitAsync();
    }

    private async Task CommitInOtherContextAsync(ShopDb db, Func<ShopDb, Task> send)
    {
        await using var owner = Database.NewShop();
        owner.Database.SetDbConnection(db.Database.GetDbConnection());
        await using var transaction = await owner.Database.BeginTransactionAsync();
        await db.Database.UseTransactionAsync(transaction.GetDbTransaction());
        await send(db);
        await transaction.CommitAsync();
    }

    private static ShopDb Insert(ShopDb db, int id)
    {
        db.Add(new Product { Id = id });
        return db;
    }

    private static IQueryable<int> UpdateWithQuery(ShopDb db, int id) =>
        db.Database.SqlQuery<int>($"UPDATE products SET stock = stock - 1 WHERE id = {id} RETURNING stock");

    private IQueryable<Product> QueryProduct(ShopDb db) => db.Products.Where(product => product.Id == Id);

    private ShopDb ChangeStock(ShopDb db)
    {
        QueryProduct(db).Single().Stock--;
        return db;
    }
}

[Tier.Unit]
public sealed class SqliteObservedCommitTests(Databases databases) : ObservedCommitTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlObservedCommitTests(Databases databases) : ObservedCommitTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorObservedCommitTests(Databases databases) : ObservedCommitTests(databases, Provider.MySqlConnector);
