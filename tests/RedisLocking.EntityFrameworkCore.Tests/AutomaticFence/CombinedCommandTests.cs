using Npgsql;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the commands that carry a statement of the fence on PostgreSQL. The fake leases never detect a loss, as in a paused process.</summary>
[Tier.System]
public sealed class CombinedCommandTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Superseded_holder_that_inserts_a_duplicate_key_receives_the_loss()
    {
        await Should.ThrowAsync<LockLostException>(() => Lease.RunWithFenceAsync(async () =>
        {
            (await Db.Products.AnyAsync(product => product.Id == OtherProductId)).ShouldBeFalse();
            await InsertElsewhereAsync(Lease.Next);
            Db.Add(new Product { Id = OtherProductId });
            await Db.SaveChangesAsync();
        }));
    }

    [Fact]
    public async Task Current_holder_that_inserts_a_duplicate_key_receives_the_database_error()
    {
        Db.Add(new Product { Id = Id });

        var failure = await Should.ThrowAsync<DbUpdateException>(() => Lease.RunWithFenceAsync(() => Db.SaveChangesAsync()));

        failure.InnerException.ShouldBeOfType<PostgresException>().SqlState.ShouldBe(PostgresErrorCodes.UniqueViolation);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Superseded_holder_is_rejected_however_many_rows_its_write_matches(int rows)
    {
        await Should.ThrowAsync<LockLostException>(() => Lease.RunWithFenceAsync(async () =>
        {
            await Db.Products.CountAsync();
            await BuyElsewhereAsync(Lease.Next);
            var id = rows == 0 ? OtherProductId : Id;
            await Db.Products.Where(product => product.Id == id).ExecuteDeleteAsync();
        }));

        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task First_query_of_a_superseded_holder_is_rejected_and_leaves_the_context_usable()
    {
        await BuyElsewhereAsync(Lease.Next);

        await Should.ThrowAsync<LockLostException>(() => Lease.RunWithFenceAsync(() => Db.Products.ToListAsync()));

        (await Db.Products.AnyAsync()).ShouldBeTrue();
    }

    [Fact]
    public async Task Token_remains_recorded_if_the_first_query_fails()
    {
        var zero = 0;
        await Should.ThrowAsync<PostgresException>(() => Lease.Next.RunWithFenceAsync(() => Db.Products.CountAsync(product => product.Stock / zero > 0)));

        await Should.ThrowAsync<LockLostException>(() => BuyElsewhereAsync(Lease));
    }

    [Fact]
    public async Task Failed_first_query_has_the_same_failed_span_as_without_a_lock()
    {
        var zero = 0;
        using var spans = new DatabaseSpans();

        await FailAsync();
        await Lease.RunWithFenceAsync(FailAsync);

        var statuses = spans.Failed.Select(span => span.GetTagItem("db.response.status_code"));
        statuses.ShouldBe([PostgresErrorCodes.DivisionByZero, PostgresErrorCodes.DivisionByZero]);

        Task FailAsync() => Should.ThrowAsync<PostgresException>(() => Db.Products.CountAsync(product => product.Stock / zero > 0));
    }

    [Fact]
    public async Task Variables_can_have_the_names_of_the_fence_parameters()
    {
        var token = Id;
        var resource = 42;

        var changed = await Lease.RunWithFenceAsync(async () =>
        {
            var products = Db.Products.Where(product => product.Id == token);
            (await products.CountAsync()).ShouldBe(1);
            return await products.ExecuteUpdateAsync(set => set.SetProperty(product => product.Stock, product => resource));
        });

        changed.ShouldBe(1);
        await StockShouldBeAsync(42);
    }

    [Theory]
    [InlineData("")]
    [InlineData("Max Auto Prepare=20;Auto Prepare Min Usages=1")]
    public async Task Writes_succeed_on_a_table_whose_rule_prevents_a_WITH_clause(string settings)
    {
        const int Purchases = 12;
        await using var administrator = Database.NewShop();
        await TestDatabase.ExecuteScalarAsync(administrator, $"CREATE TABLE audit{Id} (id int)");
        await TestDatabase.ExecuteScalarAsync(administrator, $"CREATE RULE audit AS ON UPDATE TO products DO ALSO INSERT INTO audit{Id} VALUES (NEW.id)");
        Start(database: Database with { ConnectionString = $"{Database.ConnectionString};{settings}" });
        try
        {
            for (var count = 0; count < Purchases; count++)
                await RunLockedAsync(() => BuyAsync(Db));
        }
        finally
        {
            await TestDatabase.ExecuteScalarAsync(administrator, "DROP RULE audit ON products");
        }

        await StockShouldBeAsync(100 - Purchases);
    }

    private Task InsertElsewhereAsync(FakeLease lease) => Database.CommitElsewhereAsync(lease, db =>
    {
        db.Add(new Product { Id = OtherProductId });
        return db.SaveChangesAsync();
    });
}
