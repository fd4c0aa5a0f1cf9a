namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the statements that check the fence rows of multiple locks together.</summary>
public abstract class CartFenceContract(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    // These names need escaping in an array literal, in JSON, or in the key of the fence table.
    private static readonly string[] Suffixes = ["plain", "a\"b", "a\\b", "{a,b}", "NULL", "it's", "é😀"];

    [Fact]
    public async Task Cart_whose_names_need_escaping_is_accepted_and_rejects_a_previous_holder_of_each_lock()
    {
        Start();

        await RunLockedAsync(NewCart(), async () =>
        {
            await BuyAsync(Db);
            await BuyInSqlAsync(Db);

            foreach (var part in HeldLease.Parts)
                await Should.ThrowAsync<LockLostException>(() => BuyElsewhereAsync(new FakeLease(part.Name, part.FencingToken.Value - 1)));
        });

        await StockShouldBeAsync(98);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(3, false)]
    [InlineData(6, false)]
    [InlineData(0, true)]
    [InlineData(3, true)]
    [InlineData(6, true)]
    public async Task Rejection_of_a_cart_identifies_the_lock_that_has_a_newer_holder(int index, bool hasRecordedTokens)
    {
        Start();

        await RunLockedAsync(NewCart(), async () =>
        {
            if (hasRecordedTokens)
                await Db.Products.CountAsync();
            var superseded = HeldLease.Parts[index];
            await BuyElsewhereAsync(new FakeLease(superseded.Name, superseded.FencingToken.Value + 1));

            var rejection = await Should.ThrowAsync<LockLostException>(() => BuyInBulkAsync(Db));

            rejection.Name.ShouldBe(superseded.Name);
        });

        await StockShouldBeAsync(99);
    }

    protected Task RunLockedAsync(Cart cart, Func<Task> handler) => RunLockedAsync(handler, cart);

    private Cart NewCart() => new([.. Suffixes.Select(suffix => $"{Id}{suffix}")]);

    [Locked("line:{Names}")]
    protected sealed record Cart(string[] Names);
}

[Tier.System]
public sealed class PostgreSqlCartFenceTests(Databases databases) : CartFenceContract(databases, Provider.PostgreSql)
{
    [Theory]
    [InlineData("record")]
    [InlineData("lock")]
    [InlineData("update")]
    public async Task Cart_locks_its_fence_rows_in_the_order_of_their_names(string check)
    {
        Start();
        var rowsOfCart = $"SELECT resource FROM lock_fence WHERE resource LIKE 'line:{Id}-%'";

        // The rows are stored in the opposite order, so that a scan of the table would lock them in that order.
        foreach (var suffix in "cba")
            await BuyElsewhereAsync(new FakeLease(new LockName($"line:{Id}-{suffix}")));

        await RunLockedAsync(new Cart([$"{Id}-c", $"{Id}-a", $"{Id}-b"]), async () =>
        {
            if (check != "record")
                await Db.Products.CountAsync();
            await using var other = Database.NewShop();
            await using var transaction = await other.Database.BeginTransactionAsync();
            await TestDatabase.ExecuteScalarAsync(other, $"{rowsOfCart} AND resource LIKE '%b' FOR UPDATE");

            var blocked = check == "update" ? BuyInBulkAsync(Db) : Db.Products.FromSql($"SELECT * FROM products").CountAsync();
            await WaitForBlockedSessionAsync();

            var available = $"SELECT string_agg(right(resource, 1), '' ORDER BY resource) FROM ({rowsOfCart} FOR UPDATE SKIP LOCKED) AS available";
            (await TestDatabase.ExecuteScalarAsync(other, available)).ShouldBe("bc");
            await transaction.RollbackAsync();
            await blocked;
        });
    }
}

[Tier.System]
public sealed class MySqlConnectorCartFenceTests(Databases databases) : CartFenceContract(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataCartFenceTests(Databases databases) : CartFenceContract(databases, Provider.MySqlData);

[Tier.Unit]
public sealed class SqliteCartFenceTests(Databases databases) : CartFenceContract(databases, Provider.Sqlite);
