using MassTransit;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.SetUp.Tests.Pipelines;

[Tier.System]
public sealed class MassTransitTests
{
    [Fact]
    public async Task MassTransit_message_waits_for_its_lock_and_is_consumed_under_it()
    {
        var consumedUnder = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var provider = new ServiceCollection().AddLogging().AddInMemoryLocking().AddSingleton(consumedUnder).AddMassTransit(transit =>
        {
            transit.DisableUsageTelemetry();
            transit.AddConsumer<PayConsumer>();
            transit.UsingInMemory((context, bus) =>
            {
                #region pipelines-masstransit-add
                bus.UseConsumeFilter(typeof(LockFilter<>), context);
                bus.ConfigureEndpoints(context);
                #endregion
            });
        }).BuildServiceProvider();
        var control = provider.GetRequiredService<IBusControl>();
        await control.StartAsync();
        try
        {
            await using (await provider.GetRequiredService<ILockProvider>().Mutex("order:1").AcquireAsync(TimeSpan.Zero))
            {
                await control.Publish(new PayOrder(1));
                await Eventually.BecomesTrueAsync(
                    async () => (await provider.GetRequiredService<ILockAdministration>().FindAsync("order:1"))?.Waiters == 1, "the message waits");
                consumedUnder.Task.IsCompleted.ShouldBeFalse();
            }

            await Eventually.BecomesTrueAsync(() => consumedUnder.Task.IsCompleted, "the message is consumed");
            (await consumedUnder.Task).ShouldBe("order:1");
        }
        finally
        {
            await control.StopAsync();
        }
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
    public sealed record PayOrder(int Id);
    #endregion

    public sealed class PayConsumer(ILockLeaseAccessor held, TaskCompletionSource<string> consumedUnder) : IConsumer<PayOrder>
    {
        public Task Consume(ConsumeContext<PayOrder> context)
        {
            consumedUnder.SetResult($"{held.Lease?.Name}");
            return Task.CompletedTask;
        }
    }
}
