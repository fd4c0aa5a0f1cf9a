namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests <c>RecordTokenOnAcquire</c>, and the warning for messages that it can't protect because they have no service scope.</summary>
public abstract class RecordTokenOnAcquireContract(Databases databases, Provider provider) : ModularShopTest(databases, provider)
{
    private FakeLease PreviousLease => new(HeldLease.Name, HeldLease.FencingToken.Value - 1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task RecordTokenOnAcquire_rejects_the_previous_holder_before_the_handler_uses_a_context(bool recordsOnAcquire)
    {
        StartModules(recordsOnAcquire);

        await RunLockedAsync(async () =>
        {
            var failure = await Record.ExceptionAsync(() => BuyElsewhereAsync(PreviousLease));
            (failure is LockLostException).ShouldBe(recordsOnAcquire);
        });

        Log.CountEvent(LogEventIds.ConnectionOpened).ShouldBe(0);
    }

    [Fact]
    public async Task RecordTokenOnAcquire_supports_concurrent_messages_in_one_scope()
    {
        StartModules(recordsOnAcquire: true);

        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => RunLockedAsync(() => Task.CompletedTask, new Sell(NewId()))));

        Log.Lines.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true, false, 1)]
    [InlineData(true, true, 0)]
    [InlineData(false, false, 0)]
    public async Task Write_logs_one_warning_if_RecordTokenOnAcquire_has_no_service_scope(bool recordsOnAcquire, bool hasScope, int expectedWarnings)
    {
        StartModules(recordsOnAcquire);

        await SendAsync(new Sell(Id), hasScope, () => BuyInBulkAsync(Db));
        await SendAsync(new Sell(Id), hasScope, () => BuyInBulkAsync(Db));

        await StockShouldBeAsync(98);
        Log.CountEvent(LogEventIds.TokenNotRecordedOnAcquire).ShouldBe(expectedWarnings);
        Log.Lines.Count.ShouldBe(expectedWarnings);
    }

    [Fact]
    public async Task Write_without_a_service_scope_logs_a_warning_if_a_context_registered_later_has_RecordTokenOnAcquire()
    {
        StartModules(recordsOnAcquire: true);

        await SendAsync(new Sell(Id), hasScope: false, () => Module.Add(new Product { Id = OtherProductId }).Context.SaveChangesAsync());

        Log.CountEvent(LogEventIds.TokenNotRecordedOnAcquire).ShouldBe(1);
    }

    [Fact]
    public async Task Write_without_a_service_scope_logs_a_warning_if_a_context_registered_earlier_has_RecordTokenOnAcquire()
    {
        StartModules(moduleRecordsOnAcquire: true);

        await SendAsync(new Sell(Id), hasScope: false, () => BuyAsync(Db));

        Log.CountEvent(LogEventIds.TokenNotRecordedOnAcquire).ShouldBe(1);
    }

    [Theory]
    [InlineData(false, true, 1)]
    [InlineData(true, false, 0)]
    public async Task RecordTokenOnAcquire_warning_depends_on_the_message_that_acquired_a_shared_lock(bool outerHasScope, bool innerHasScope, int expected)
    {
        StartModules(recordsOnAcquire: true);

        await SendAsync(new Sell(Id), outerHasScope, () => SendAsync(new SellUnderHeldLock(Id), innerHasScope, () => BuyAsync(Db)));

        await StockShouldBeAsync(99);
        Log.CountEvent(LogEventIds.TokenNotRecordedOnAcquire).ShouldBe(expected);
    }

    [Fact]
    public async Task Message_without_a_service_scope_logs_no_RecordTokenOnAcquire_warning_if_it_only_reads()
    {
        StartModules(recordsOnAcquire: true);

        await SendAsync(new Sell(Id), hasScope: false, () => Db.Products.CountAsync());

        Log.Lines.ShouldBeEmpty();
    }

    private Task SendAsync(object message, bool hasScope, Func<Task> handler) =>
        hasScope ? RunLockedAsync(handler, message) : Scope.GetRequiredService<IMessageLocks>().RunAsync(message, _ => handler());

    [Locked("product:{Id}", ShareHeld = true)]
    private sealed record SellUnderHeldLock(int Id);
}

[Tier.Unit]
public sealed class SqliteRecordTokenOnAcquireTests(Databases databases) : RecordTokenOnAcquireContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class MySqlConnectorRecordTokenOnAcquireTests(Databases databases) : RecordTokenOnAcquireContract(databases, Provider.MySqlConnector);

[Tier.System]
public sealed class PostgreSqlRecordTokenOnAcquireTests(Databases databases) : RecordTokenOnAcquireContract(databases, Provider.PostgreSql);
