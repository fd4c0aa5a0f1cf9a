using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Verifies that raw SQL gets a transaction if it might write, and still works if it can't have one.</summary>
[Tier.Unit]
public sealed class RawSqlTests(Databases databases) : LockedShopTest(databases, Provider.Sqlite)
{
    // Keywords in comments, strings and quoted names are ignored. SQL with a PRAGMA, DDL, VACUUM or BEGIN gets no transaction, even if it also writes.
    [Theory]
    [InlineData("UPDATE products SET stock = stock", true)]
    [InlineData("-- commit; vacuum\n/* begin */ update products SET stock = stock WHERE 'x' <> '; COMMIT'", true)]
    [InlineData("WITH old AS (SELECT 0 AS id) DELETE FROM products WHERE id IN old", true)]
    [InlineData("SELECT 1; REPLACE INTO products SELECT * FROM products", true)]
    [InlineData("SELECT 'update' AS \"delete\"", false)]
    [InlineData("PRAGMA foreign_keys = ON", false)]
    [InlineData("PRAGMA foreign_keys = OFF; DELETE FROM products WHERE id = 0", false)]
    [InlineData("CREATE TEMP TABLE copy AS SELECT * FROM products", false)]
    [InlineData("VACUUM", false)]
    [InlineData("BEGIN; COMMIT", false)]
    public async Task Only_raw_SQL_that_writes_gets_a_hidden_transaction(string sql, bool expectsTransaction)
    {
        Start();
        bool? hadTransaction = null;
        var options = new DbContextOptionsBuilder<ShopDb>(Scope.GetRequiredService<DbContextOptions<ShopDb>>())
            .LogTo((id, _) => id == RelationalEventId.CommandExecuted, sent => hadTransaction = ((CommandEventData)sent).Command.Transaction is not null);
        await using var db = new ShopDb(options.Options);

        await RunLockedAsync(() => db.Database.ExecuteSqlRawAsync(sql));

        hadTransaction.ShouldBe(expectsTransaction);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("hint")]
    public async Task Command_text_of_a_raw_SQL_query_is_unchanged(string? tag)
    {
        Start();

        var fencedText = await GetCommandTextAsync(Scope.GetRequiredService<DbContextOptions<ShopDb>>());
        var plainText = await GetCommandTextAsync(Database.Options<ShopDb>().Options);

        fencedText.ShouldBe(plainText);

        async Task<string> GetCommandTextAsync(DbContextOptions<ShopDb> options)
        {
            var text = "";
            await using var db = new ShopDb(new DbContextOptionsBuilder<ShopDb>(options)
                .LogTo((id, _) => id == RelationalEventId.CommandExecuted, sent => text = ((CommandEventData)sent).Command.CommandText).Options);
            var query = db.Products.FromSqlRaw("SELECT * FROM products").Where(product => product.Id == Id);
            await (tag is null ? query : query.TagWith(tag)).SingleAsync();
            return text;
        }
    }

    [Theory]
    [InlineData("PRAGMA foreign_keys = OFF; DELETE FROM products WHERE id = 0")]
    [InlineData("CREATE TEMP TABLE other_copy AS SELECT * FROM products")]
    public async Task Raw_SQL_that_cannot_have_a_transaction_is_checked_beforehand_and_logged(string sql)
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await Db.Products.CountAsync();
            await BuyElsewhereAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(() => Db.Database.ExecuteSqlRawAsync(sql));
        });

        Log.CountEvent(LogEventIds.UnguardedSql).ShouldBe(1);
    }

    [Fact]
    public async Task Raw_write_under_a_read_lock_is_logged_but_a_rollback_to_a_savepoint_is_not()
    {
        Start();

        await using (await Db.Database.BeginTransactionAsync())
            await RunLockedAsync(() => Db.Database.ExecuteSqlRawAsync("SAVEPOINT one; ROLLBACK TO SAVEPOINT one"));
        await RunLockedAsync(() => BuyInSqlAsync(Db), new Inspect(Id));

        Log.CountEvent(LogEventIds.UnguardedSql).ShouldBe(0);
        Log.CountEvent(LogEventIds.WriteUnderSharedLock).ShouldBe(1);
    }

    [Fact]
    public async Task Without_a_fence_table_raw_SQL_is_logged_and_a_save_fails()
    {
        Start(database: await Databases.NewAsync(Provider.Sqlite));
        await Db.Database.ExecuteSqlRawAsync("CREATE TABLE products (id INTEGER PRIMARY KEY, stock INTEGER)");

        await RunLockedAsync(async () =>
        {
            await Db.Database.ExecuteSqlAsync($"INSERT INTO products VALUES ({Id}, 1)");
            (await Should.ThrowAsync<Exception>(() => BuyAsync(Db))).ToString().ShouldContain("is not a fence table");
        });

        Log.CountEvent(LogEventIds.SqlWithoutFenceTable).ShouldBe(1);
    }

    [Fact]
    public async Task Raw_SQL_of_a_second_context_outside_of_the_fenced_transaction_is_logged()
    {
        Start();

        await RunLockedAsync(() => NewContext().Products.CountAsync(), new FencedSell(Id));
        Log.Count("sends raw SQL through a second ShopDb").ShouldBe(0);
        await RunLockedAsync(() => NewContext().Database.SqlQuery<int>($"SELECT 1 AS Value").SingleAsync(), new FencedSell(Id));
        Log.Count("sends raw SQL through a second ShopDb").ShouldBe(1);
    }
}
