using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Transactions;
using RedisLocking.TestSupport;
using static RedisLocking.AspNetCore.Tests.Advice.AdviceScenario;

namespace RedisLocking.AspNetCore.Tests.Advice;

[Tier.Unit]
public sealed class HubAdviceTests
{
    [Fact]
    public async Task Hub_method_sends_a_locked_and_fenced_message_instead_of_having_the_attributes()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => StartAsync(new LockedAttribute("orders"), new FencedAttribute()));
        failure.Message.ShouldContain("send a fenced request from it");
        await using (var locked = await StartAsync(new LockedAttribute("order:{query:id}")))
            locked.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain("in the method, or lock a message that it sends");

        await using var app = await StartAsync();
        await using var connection = new HubConnectionBuilder().WithUrl(new Uri(app.Address, "orders")).Build();
        await connection.StartAsync().WithTestTimeout();

        (await connection.InvokeAsync<string>(nameof(OrderHub.PayAsync), 7).WithTestTimeout()).ShouldBe("paid");
        app.GetDatabase().Steps.ShouldBe("begin, guard order:7, commit");
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    private static Task<TestApp> StartAsync(params object[] metadata) => TestApp.StartAsync(
        app => app.MapHub<OrderHub>("/orders").WithMetadata(metadata),
        services: services => AddDatabase(services.AddInMemoryLocking().AddSignalR().Services),
        onKestrel: true);

    [Locked("order:{Id}"), Fenced]
    private sealed record Pay(int Id);

    private sealed class OrderHub(IMessageLocks locks, IServiceProvider services) : Hub
    {
        public Task<string> PayAsync(int id) => locks.RunAsync(new Pay(id), services, _ => Task.FromResult("paid"));
    }
}
