using RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

namespace RedisLocking.EntityFrameworkCore.Tests.Leases;

/// <summary>Verifies that <c>RunLockedAsync</c> has the guarantee of a nested locked message.</summary>
public abstract class RunLockedContract(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    public enum Caller
    {
        NoRequest,
        LockedMessage,
        FencedMessage,
    }

    private LockName Name => $"product:{Id}";

    [Fact]
    public async Task Work_that_saves_returns_its_result_and_releases_the_lock()
    {
        Start();

        var heldName = await Db.RunLockedAsync(Name, TimeSpan.Zero, async _ =>
        {
            await BuyAsync(Db);
            return HeldLease.Name;
        });

        heldName.ShouldBe(Name);
        Locks.Held.ShouldBeEmpty();
        await StockShouldBeAsync(99);
        Log.Lines.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(Caller.NoRequest, false)]
    [InlineData(Caller.NoRequest, true)]
    [InlineData(Caller.LockedMessage, false)]
    [InlineData(Caller.LockedMessage, true)]
    public async Task Lock_is_held_until_the_changes_are_saved_and_committed(Caller caller, bool usesFactory)
    {
        Start();
        var db = usesFactory ? NewContext() : Db;

        await RunAsAsync(caller, async () =>
        {
            await db.RunLockedAsync(Name, TimeSpan.Zero, _ => ChangeAsync(db));
            await db.RunLockedAsync(Name, TimeSpan.Zero, _ => ChangeAsync(db));
            (await IsFreeAsync()).ShouldBeFalse();

            await using var transaction = await db.Database.BeginTransactionAsync();
            await db.SaveChangesAsync();
            (await IsFreeAsync()).ShouldBeFalse();
            await transaction.CommitAsync();
            (await IsFreeAsync()).ShouldBeTrue();
        });

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Lock_in_a_fenced_handler_is_held_until_its_commit()
    {
        Start();

        await RunAsAsync(Caller.FencedMessage, async () =>
        {
            await Db.RunLockedAsync(Name, TimeSpan.Zero, _ => BuyAsync(Db));
            await Db.RunLockedAsync(Name, TimeSpan.Zero, _ => BuyAsync(Db));
            (await IsFreeAsync()).ShouldBeFalse();
        });

        Locks.Held.ShouldBeEmpty();
        await StockShouldBeAsync(98);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Calls_and_messages_in_one_transaction_reuse_each_others_lease(bool startsWithMessage)
    {
        Start();
        await using var transaction = await Db.Database.BeginTransactionAsync();

        if (startsWithMessage)
            await RunLockedAsync(() => BuyAsync(Db));
        await Db.RunLockedAsync(Name, TimeSpan.Zero, _ => BuyAsync(Db));
        await RunLockedAsync(() => BuyAsync(Db));
        (await IsFreeAsync()).ShouldBeFalse();
        await transaction.CommitAsync();

        Locks.Held.ShouldBeEmpty();
        await StockShouldBeAsync(startsWithMessage ? 97 : 98);
    }

    [Fact]
    public async Task Lease_of_the_enclosing_request_is_shared_and_not_released()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            var outerLease = HeldLease;
            var innerId = await Db.RunLockedAsync(Name, TimeSpan.Zero, _ => Task.FromResult(HeldLease.LeaseId));

            innerId.ShouldBe(outerLease.LeaseId);
            Locks.Held.Count.ShouldBe(1);
        });
    }

    [Fact]
    public async Task Another_context_does_not_reuse_the_lease_of_unsaved_changes()
    {
        Start();
        await Db.RunLockedAsync(Name, TimeSpan.Zero, _ => ChangeAsync(Db));
        var other = NewContext();

        await Should.ThrowAsync<LockConflictException>(() => other.RunLockedAsync(Name, TimeSpan.Zero, _ => BuyAsync(other)));

        await StockShouldBeAsync(100);
    }

    [Theory]
    [InlineData(Caller.NoRequest, true)]
    [InlineData(Caller.NoRequest, false)]
    [InlineData(Caller.LockedMessage, true)]
    [InlineData(Caller.LockedMessage, false)]
    public async Task Paused_holder_cannot_save_after_a_newer_holder(Caller caller, bool savesInCallback)
    {
        Start();

        var run = RunAsAsync(caller, async () =>
        {
            await Db.RunLockedAsync(Name, TimeSpan.Zero, async stop =>
            {
                var product = await Db.Products.SingleAsync(row => row.Id == Id, stop);
                await BuyElsewhereAsync(NewerLease);
                product.Stock -= 10;
                if (savesInCallback)
                    await Db.SaveChangesAsync(stop);
            });
            await Db.SaveChangesAsync();
        });

        await Should.ThrowAsync<LockLostException>(run);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Commit_after_the_release_of_a_plain_lease_is_rejected_with_the_advice_to_call_RunLockedAsync()
    {
        Start();
        var lease = await Scope.GetRequiredService<ILockProvider>().Mutex(Name).AcquireAsync(TimeSpan.Zero);
        await lease.RunWithFenceAsync(() => ChangeAsync(Db));
        await lease.DisposeAsync();
        var other = NewContext();
        await other.RunLockedAsync(Name, TimeSpan.Zero, _ => BuyAsync(other));

        var rejection = await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());

        rejection.Message.ShouldContain("the lock was released before the write was committed");
        rejection.Message.ShouldContain("call RunLockedAsync");
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Query_in_the_callback_reloads_an_entity_from_before_the_lock()
    {
        Start();
        await Db.Products.FindAsync(Id);
        await BuyInBulkAsync(NewContext());

        await Db.RunLockedAsync(Name, TimeSpan.Zero, _ => BuyAsync(Db));

        await StockShouldBeAsync(98);
    }

    [Fact]
    public async Task Failed_callback_releases_the_lock_and_a_retry_can_save_its_changes()
    {
        Start();

        await Should.ThrowAsync<FormatException>(() => Db.RunLockedAsync(Name, TimeSpan.Zero, async _ =>
        {
            await ChangeAsync(Db);
            throw new FormatException();
        }));

        Locks.Held.ShouldBeEmpty();
        await Db.RunLockedAsync(Name, TimeSpan.Zero, stop => Db.SaveChangesAsync(stop));
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Unsaved_changes_hold_the_lock_for_one_TTL_or_until_the_context_is_disposed()
    {
        Start();
        var db = NewContext();

        await Db.RunLockedAsync(Name, TimeSpan.Zero, _ => ChangeAsync(Db));
        Time.Advance(LeaseOptions.DefaultTtl);
        await db.RunLockedAsync(Name, TimeSpan.Zero, _ => ChangeAsync(db));
        await db.DisposeAsync();

        Locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Multiple_names_are_acquired_together_and_each_is_fenced()
    {
        Start();
        LockName[] names = ["order:1", Name, "order:1"];
        using (Locks.Hold(Name))
            await Should.ThrowAsync<LockConflictException>(() => Db.RunLockedAsync(names, TimeSpan.Zero, _ => BuyAsync(Db)));
        Locks.Held.ShouldBeEmpty();

        await Db.RunLockedAsync(names, TimeSpan.Zero, async _ =>
        {
            await ChangeAsync(Db);
            var newerLease = new FakeLease(Name, HeldLease.Parts[1].FencingToken.Value + 1);
            await BuyElsewhereAsync(newerLease);
        });

        Locks.Held.Count.ShouldBe(2);
        await Should.ThrowAsync<LockLostException>(() => Db.SaveChangesAsync());
        await StockShouldBeAsync(99);
    }

    private async Task ChangeAsync(ShopDb db)
    {
        var product = await db.Products.SingleAsync(row => row.Id == Id);
        product.Stock--;
    }

    private Task RunAsAsync(Caller caller, Func<Task> work) => caller switch
    {
        Caller.LockedMessage => RunLockedAsync(work, new Sell(OtherProductId)),
        Caller.FencedMessage => RunLockedAsync(work, new FencedSell(OtherProductId)),
        _ => work(),
    };
}

[Tier.Unit]
public sealed class SqliteRunLockedTests(Databases databases) : RunLockedContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlRunLockedTests(Databases databases) : RunLockedContract(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlRunLockedTests(Databases databases) : RunLockedContract(databases, Provider.MySqlConnector);
