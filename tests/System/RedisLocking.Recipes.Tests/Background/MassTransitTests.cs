using MassTransit;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Tests the MassTransit filter of docs/web/pipelines.md. Each instance has a separate in-memory bus.</summary>
public sealed class MassTransitTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task MassTransit_message_waits_only_for_a_message_about_the_same_order()
    {
        var (other, save) = await PauseMessageAsync();
        await other.Publish(new ShipOrder(2));
        await Eventually.BecomesTrueAsync(async () => await GetBalanceAsync(2) == 10, "the message about another order is consumed");

        await other.Publish(new ShipOrder(1));
        await WaitForWaiterAsync("order:1");
        await save.ResumeAsync();

        await WaitForBalanceAsync(20);
        Warnings.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Concurrent_MassTransit_messages_lose_an_update_without_the_library()
    {
        UsesLibrary = false;
        var (other, save) = await PauseMessageAsync();

        await other.Publish(new ShipOrder(1));
        await WaitForBalanceAsync(10);
        await save.ResumeAsync();

        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Fact]
    public async Task MassTransit_message_that_lost_its_lease_is_retried_with_a_new_lease_and_current_data()
    {
        var (other, save) = await PauseMessageAsync();
        await RevokeAsync("order:1");
        await other.Publish(new ShipOrder(1));
        await WaitForBalanceAsync(10);
        await other.Publish(new ShipOrder(1));
        await WaitForBalanceAsync(20);

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();

        await WaitForBalanceAsync(30);
    }

    [Fact]
    public async Task Failed_MassTransit_consumer_releases_its_lock_for_the_redelivery()
    {
        var (other, save) = await PauseMessageAsync();

        save.Fail();
        await other.Publish(new ShipOrder(1));

        await WaitForBalanceAsync(10);
    }

    private static void ConfigureLockedBus(IBusRegistrationContext context, IInMemoryBusFactoryConfigurator bus)
    {
        #region pipelines-masstransit-add
        bus.UseMessageRetry(retry => retry.Intervals(1000, 5000, 30_000).Handle<LockException>());
        bus.UseConsumeFilter(typeof(LockFilter<>), context);
        bus.ConfigureEndpoints(context);
        #endregion
    }

    private async Task<(IBus Other, PausedWrite Save)> PauseMessageAsync()
    {
        var bus = await StartBusAsync();
        var save = Writes.PauseNext();
        await bus.Publish(new ShipOrder(1));
        await save.WaitUntilReachedAsync();
        return (await StartBusAsync(), save);
    }

    private async Task<IBus> StartBusAsync()
    {
        var app = await StartAsync(configure: builder => builder.Services.AddMassTransit(transit =>
        {
            transit.DisableUsageTelemetry();
            transit.Configure<MassTransitHostOptions>(options => options.WaitUntilStarted = true);
            transit.AddConsumer<ShipConsumer>();
            transit.UsingInMemory(UsesLibrary ? ConfigureLockedBus : (context, bus) => bus.ConfigureEndpoints(context));
        }));
        return app.Services.GetRequiredService<IBus>();
    }

    #region pipelines-masstransit
    public sealed class LockFilter<T>(IMessageLocks locks) : IFilter<ConsumeContext<T>> where T : class
    {
        public Task Send(ConsumeContext<T> context, IPipe<ConsumeContext<T>> next) =>
            locks.RunAsync(context.Message, _ => next.Send(context), context.CancellationToken);

        public void Probe(ProbeContext context) => context.CreateFilterScope("lock");
    }
    #endregion

    #region pipelines-message
    [Locked("order:{Id}", WaitMilliseconds = 60_000)]
    public sealed record ShipOrder(int Id);
    #endregion

    public sealed class ShipConsumer(ShopDb db) : IConsumer<ShipOrder>
    {
        public Task Consume(ConsumeContext<ShipOrder> context) => db.CreditAsync(context.Message.Id);
    }
}
