using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

namespace RedisLocking.EntityFrameworkCore.Tests.Leases;

public abstract class RunWithFenceContract(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    public enum Source
    {
        Mutex,
        WriteLock,
        AllOf,
        AllOfWithReadLock,
        Leadership,
    }

    public enum Writer
    {
        ScopedContext,
        NewScope,
        ContextFactory,
        RetriedTransaction,
        NestedMessage,
        NestedFencedMessage,
        MessageThatSharesTheLease,
    }

    public static TheoryData<Source> Sources => [.. Enum.GetValues<Source>()];

    public static TheoryData<Writer> Writers => [.. Enum.GetValues<Writer>()];

    private LockName Name => $"product:{Id}";

    [Theory]
    [MemberData(nameof(Sources))]
    public async Task Stale_save_is_rejected_for_each_kind_of_exclusive_lease(Source source)
    {
        Start();
        await using var lease = await AcquireAsync(source);

        await Should.ThrowAsync<LockLostException>(() => lease.RunWithFenceAsync(async () =>
        {
            var product = await Db.Products.SingleAsync(row => row.Id == Id);
            await BuyAsNewerHolderAsync(lease.Parts is [.., var last] ? last : lease);
            product.Stock -= 10;
            await Db.SaveChangesAsync();
        }));

        await StockShouldBeAsync(99);
    }

    [Theory]
    [MemberData(nameof(Writers))]
    public async Task Writes_succeed_without_a_warning_until_a_newer_holder_records_its_token(Writer writer)
    {
        Start(database: Database with { Retries = writer == Writer.RetriedTransaction });
        await using var lease = await AcquireAsync(Source.Mutex);

        await lease.RunWithFenceAsync(async () =>
        {
            await BuyAsync(writer);
            await BuyAsync(writer);
            Log.Lines.ShouldBeEmpty();

            await BuyAsNewerHolderAsync(lease);
            var failure = await Should.ThrowAsync<Exception>(() => BuyAsync(writer));
            failure.GetBaseException().ShouldBeOfType<LockLostException>();
        });

        await StockShouldBeAsync(97);
    }

    [Fact]
    public async Task Call_returns_the_result_without_beginning_a_transaction_or_releasing_the_lease()
    {
        Start();
        await using var lease = await AcquireAsync(Source.Mutex);

        var stock = await lease.RunWithFenceAsync(async () =>
        {
            var product = await Db.Products.SingleAsync(row => row.Id == Id);
            Db.Database.CurrentTransaction.ShouldBeNull();
            return product.Stock;
        });

        stock.ShouldBe(100);
        Locks.Held.ShouldBe([Name]);
    }

    [Fact]
    public async Task Work_does_not_start_under_a_lost_lease()
    {
        Start();
        await using var lease = await AcquireAsync(Source.Mutex);
        Locks.Lose(Name);

        await Should.ThrowAsync<LockLostException>(() => lease.RunWithFenceAsync(() => BuyAsync(Db)));

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Newer_reader_of_a_parent_lock_does_not_reject_the_holder_of_a_child_lock()
    {
        Start();
        await using var first = await AcquireAsync(Source.AllOfWithReadLock);
        await using var second = await Locks.AllOf(Locks.ReadLock($"catalog:{Id}"), Locks.Mutex($"other:{Id}")).AcquireAsync(TimeSpan.Zero);

        await second.RunWithFenceAsync(() => BuyInBulkAsync(Db));
        await first.RunWithFenceAsync(() => BuyInBulkAsync(Db));

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Lease_guards_the_transaction_of_an_enclosing_fenced_handler()
    {
        Start();
        await using var lease = await AcquireAsync(Source.Mutex);
        await BuyInFencedHandlerAsync();
        await BuyAsNewerHolderAsync(lease);

        await Should.ThrowAsync<LockLostException>(BuyInFencedHandlerAsync);

        await StockShouldBeAsync(98);

        Task BuyInFencedHandlerAsync() => RunLockedAsync(() => lease.RunWithFenceAsync(() => BuyAsync(Db)), new FencedSell(OtherProductId));
    }

    [Fact]
    public async Task Rejected_change_fails_the_save_of_the_next_item_until_the_context_is_cleared()
    {
        Start();
        await using (var lease = await AcquireAsync(Source.Mutex))
        {
            await lease.RunWithFenceAsync(() => BuyAsync(Db));
            await BuyAsNewerHolderAsync(lease);
            await Should.ThrowAsync<LockLostException>(() => lease.RunWithFenceAsync(() => BuyAsync(Db)));
        }

        await Should.ThrowAsync<LockLostException>(() => Lease.RunWithFenceAsync(InsertNextItemAsync));
        Db.ChangeTracker.Clear();
        var savedCount = await Lease.RunWithFenceAsync(InsertNextItemAsync);

        savedCount.ShouldBe(1);

        Task<int> InsertNextItemAsync()
        {
            Db.Add(new Product { Id = OtherProductId });
            return Db.SaveChangesAsync();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Change_that_is_saved_after_the_call_is_fenced(bool passesScope)
    {
        Start();
        await using var lease = await AcquireAsync(Source.Mutex);
        await lease.RunWithFenceAsync(ChangeWithoutSavingAsync, passesScope ? Scope : null);
        await BuyAsNewerHolderAsync(lease);

        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());

        await StockShouldBeAsync(99);

        async Task ChangeWithoutSavingAsync()
        {
            var product = await Db.Products.SingleAsync(row => row.Id == Id);
            product.Stock = 0;
        }
    }

    [Fact]
    public async Task Long_running_leader_does_not_retain_its_disposed_contexts_or_their_connections()
    {
        const int Batches = 30;
        const int MaxRetained = 6;
        Start();
        await using var leadership = await AcquireAsync(Source.Leadership);
        List<WeakReference> references = [];

        await leadership.RunWithFenceAsync(async () =>
        {
            for (var batch = 0; batch < Batches; batch++)
                await RunBatchAsync();

            GC.Collect();
            references.Count(reference => reference.IsAlive).ShouldBeLessThanOrEqualTo(MaxRetained);
        });

        async Task RunBatchAsync()
        {
            await using var scope = Scope.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
            await BuyAsync(db);
            await BuyInTransactionAsync(db);
            references.Add(new WeakReference(db));
            references.Add(new WeakReference(db.Database.GetDbConnection()));
        }
    }

    private Task BuyAsNewerHolderAsync(ILockLease lease) => BuyElsewhereAsync(new FakeLease(lease.Name, lease.FencingToken.Value + 1));

    private async Task<ILockLease> AcquireAsync(Source source) => source switch
    {
        Source.Mutex => await Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero),
        Source.WriteLock => await Locks.WriteLock(Name).AcquireAsync(TimeSpan.Zero),
        Source.AllOf => await Locks.AllOf(Locks.Mutex($"catalog:{Id}"), Locks.Mutex(Name)).AcquireAsync(TimeSpan.Zero),
        Source.AllOfWithReadLock => await Locks.AllOf(Locks.ReadLock($"catalog:{Id}"), Locks.Mutex(Name)).AcquireAsync(TimeSpan.Zero),
        _ => await Locks.Election(Name).CampaignAsync("first"),
    };

    private Task BuyAsync(Writer writer) => writer switch
    {
        Writer.ScopedContext => BuyAsync(Db),
        Writer.NewScope => BuyAsync(DisposeAfterTest(Scope.CreateAsyncScope()).ServiceProvider.GetRequiredService<ShopDb>()),
        Writer.ContextFactory => BuyAsync(NewContext()),
        Writer.RetriedTransaction => Db.Database.CreateExecutionStrategy().ExecuteAsync(() => BuyInTransactionAsync(Db)),
        Writer.NestedMessage => RunLockedAsync(() => BuyAsync(NewContext()), new Sell(OtherProductId)),
        Writer.NestedFencedMessage => RunLockedAsync(() => BuyAsync(Db), new FencedSell(OtherProductId)),
        _ => RunLockedAsync(() => BuyAsync(Db), new SellWithHeldLease(Id)),
    };

    private async Task BuyInTransactionAsync(ShopDb db)
    {
        await using var transaction = await db.Database.BeginTransactionAsync();
        await BuyInBulkAsync(db);
        await transaction.CommitAsync();
    }

    [Locked("product:{Id}", ShareHeld = true)]
    private sealed record SellWithHeldLease(int Id);
}

[Tier.Unit]
public sealed class SqliteRunWithFenceTests(Databases databases) : RunWithFenceContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlRunWithFenceTests(Databases databases) : RunWithFenceContract(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlRunWithFenceTests(Databases databases) : RunWithFenceContract(databases, Provider.MySqlConnector);
