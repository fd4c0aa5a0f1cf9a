using DotNetCore.CAP;
using DotNetCore.CAP.Messages;
using DotNetCore.CAP.Persistence;
using DotNetCore.CAP.Transport;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests the CAP outbox, which writes its message through the underlying transaction and sends it after the commit.</summary>
[Tier.System]
public sealed class CapOutboxTests(Databases databases) : LockedShopTest(databases, Provider.PostgreSql)
{
    private readonly Broker _broker = new();

    [Fact]
    public async Task CAP_sends_a_message_for_a_committed_sale_but_not_for_a_rejected_one()
    {
        using var host = await StartAsync();

        await RunLockedAsync(async () =>
        {
            await SellAsync();
            await _broker.HasSent.Task.WaitAsync(TestContext.Current.CancellationToken);
            await BuyElsewhereAsync(NewerLease);
            await Should.ThrowAsync<LockLostException>(SellAsync);
        });

        await StockShouldBeAsync(98);
        (await TestDatabase.ExecuteScalarAsync(Db, $"SELECT count(*) FROM cap.published WHERE \"Name\" = 'sold.{Id}'")).ShouldBe(1L);
        await host.StopAsync();
    }

    [Fact]
    public async Task CAP_commit_inside_a_fenced_handler_is_logged_once()
    {
        using var host = await StartAsync();

        await RunLockedAsync(SellAsync, new FencedSell(Id));
        await RunLockedAsync(SellAsync, new FencedSell(Id));

        Log.Count("That commit only releases a savepoint").ShouldBe(1);
        await host.StopAsync();
    }

    private async Task SellAsync()
    {
        var outbox = Scope.GetRequiredService<ICapPublisher>();
        using var transaction = Db.Database.BeginTransaction(outbox);
        await BuyAsync(Db);
        await outbox.PublishAsync($"sold.{Id}", Id);
        await transaction.CommitAsync();
    }

    private async Task<IHost> StartAsync()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services
            .AddSingleton<ILoggerFactory>(Log)
            .AddInMemoryLocking()
            .AddDbContext<ShopDb>(Database.Configure)
            .AddFence<ShopDb>()
            .AddCap(cap => cap.UsePostgreSql(Database.ConnectionString).RegisterExtension(_broker));
        var host = builder.Build();
        await host.Services.GetRequiredService<IStorageInitializer>().InitializeAsync(CancellationToken.None);
        await host.Services.GetRequiredService<IBootstrapper>().BootstrapAsync();
        await host.StartAsync();
        Scope = DisposeAfterTest(host.Services.CreateAsyncScope()).ServiceProvider;
        return host;
    }

    private sealed class Broker : ITransport, IConsumerClientFactory, ICapOptionsExtension
    {
        public TaskCompletionSource HasSent { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public BrokerAddress BrokerAddress => new("memory", "none");

        public Task<OperateResult> SendAsync(TransportMessage message)
        {
            HasSent.TrySetResult();
            return Task.FromResult(OperateResult.Success);
        }

        public Task<IConsumerClient> CreateAsync(string groupName, byte groupConcurrent) => throw new NotSupportedException();

        public void AddServices(IServiceCollection services) =>
            services.AddSingleton(new CapMessageQueueMakerService("memory")).AddSingleton<ITransport>(this).AddSingleton<IConsumerClientFactory>(this);
    }
}
