using RedisLocking.Jobs;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests which transactions get an idle limit if the application has set none, by reading the setting of the database session.</summary>
public abstract class IdleLimitTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    private const int DefaultSeconds = 120;

    public enum Sender
    {
        Job,
        UnfencedJob,
        RunWithFence,
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Transaction_of_a_message_has_the_default_limit_until_it_ends(bool isFenced, bool commits)
    {
        Start();
        await Db.Database.OpenConnectionAsync();
        var original = await ReadLimitAsync();

        await using (var transaction = await Db.Database.BeginTransactionAsync())
        {
            await RunLockedAsync(() => BuyAsync(Db), isFenced ? new FencedSell(Id) : new Sell(Id));
            (await ReadLimitAsync()).ShouldBe(DefaultSeconds);
            if (commits)
                await transaction.CommitAsync();
        }

        (await ReadLimitAsync()).ShouldBe(original);
    }

    [Fact]
    public async Task Default_limit_is_the_TTL_if_that_is_longer()
    {
        Start();
        await using var transaction = await Db.Database.BeginTransactionAsync();

        await RunLockedAsync(() => BuyAsync(Db), new Restock(Id));

        (await ReadLimitAsync()).ShouldBe(600);
    }

    [Fact]
    public async Task Default_limit_is_set_again_after_a_rollback_to_a_savepoint()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await transaction.CreateSavepointAsync("start");
            await BuyInBulkAsync(Db);
            await transaction.RollbackToSavepointAsync("start");
            await BuyInBulkAsync(Db);

            (await ReadLimitAsync()).ShouldBe(DefaultSeconds);
        });
    }

    [Theory]
    [InlineData(Sender.Job, false)]
    [InlineData(Sender.Job, true)]
    [InlineData(Sender.UnfencedJob, false)]
    [InlineData(Sender.RunWithFence, false)]
    [InlineData(Sender.RunWithFence, true)]
    public async Task Background_work_and_its_messages_have_no_default_limit(Sender sender, bool isFenced)
    {
        Start();
        var original = await ReadLimitAsync();
        var job = Locks.Job($"outbox-{Id}", new JobOptions { IsFenced = sender == Sender.Job });

        if (sender == Sender.RunWithFence)
            await Lease.RunWithFenceAsync(WorkAsync);
        else
            await job.RunOnceAsync(DateTimeOffset.FromUnixTimeSeconds(Time.GetUtcNow().ToUnixTimeSeconds()), (_, _) => WorkAsync());

        await StockShouldBeAsync(98);

        async Task WorkAsync()
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await BuyAsync(Db);
            await RunLockedAsync(() => BuyAsync(Db), isFenced ? new FencedSell(Id) : new Sell(Id));
            (await ReadLimitAsync()).ShouldBe(original);
            await transaction.CommitAsync();
        }
    }

    [Fact]
    public async Task Failed_save_of_multiple_rows_leaves_no_limit_on_the_pooled_connection()
    {
        var settings = Database.IsMySql ? "ConnectionReset=false;MaximumPoolSize=1" : "No Reset On Close=true;Maximum Pool Size=1";
        Start(database: Database with { ConnectionString = $"{Database.ConnectionString};{settings}" });
        var original = await ReadLimitAsync();

        await RunLockedAsync(async () =>
        {
            Db.AddRange(new Product { Id = OtherProductId }, new Product { Id = Id });
            Db.Database.AutoTransactionBehavior = AutoTransactionBehavior.Always;
            await Should.ThrowAsync<DbUpdateException>(() => Db.SaveChangesAsync());
        });

        (await ReadLimitAsync()).ShouldBe(original);
    }

    private Task<int> ReadLimitAsync() => Database.ReadIdleSecondsAsync(Db);

    [Locked("product:{Id}", TtlMilliseconds = 600_000)]
    private sealed record Restock(int Id);
}

[Tier.System]
public sealed class PostgreSqlIdleLimitTests(Databases databases) : IdleLimitTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorIdleLimitTests(Databases databases) : IdleLimitTests(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataIdleLimitTests(Databases databases) : IdleLimitTests(databases, Provider.MySqlData);
