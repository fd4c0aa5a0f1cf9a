using System.Net;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Net.Client.Configuration;
using Grpc.Net.Client.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Grpc;

/// <summary>Verifies that a rejected gRPC call receives a status that the client and its retry policy can interpret.</summary>
[Tier.Unit]
public sealed class GrpcTests
{
    private static readonly Item Apples = new() { Name = "apples" };

    [Fact]
    public async Task A_call_runs_under_its_lock()
    {
        await using var app = await StartAsync();
        using var channel = Connect(app);

        (await new Stock.StockClient(channel).TakeAsync(Apples)).Name.ShouldBe("apples under stock");
    }

    [Fact]
    public async Task A_call_that_meets_another_one_is_aborted()
    {
        await using var app = await StartAsync();
        await using var held = await app.Locks.Mutex("stock").AcquireAsync(TimeSpan.Zero);
        using var channel = Connect(app);

        var refused = await Should.ThrowAsync<RpcException>(async () => await new Stock.StockClient(channel).TakeAsync(Apples));

        refused.StatusCode.ShouldBe(StatusCode.Aborted);
        refused.Status.Detail.ShouldStartWith("A conflicting request is being processed.");
        refused.Trailers.GetValue("grpc-retry-pushback-ms").ShouldBe("1000");
    }

    [Fact]
    public async Task A_retry_policy_sends_the_call_again_until_the_lock_is_free()
    {
        await using var app = await StartAsync();
        var held = await app.Locks.Mutex("stock").AcquireAsync(TimeSpan.Zero);
        using var channel = Connect(app, new RetryPolicy
        {
            MaxAttempts = 5,
            InitialBackoff = TimeSpan.FromSeconds(1),
            MaxBackoff = TimeSpan.FromSeconds(1),
            BackoffMultiplier = 1,
            RetryableStatusCodes = { StatusCode.Aborted },
        });

        var call = new Stock.StockClient(channel).TakeAsync(Apples).ResponseAsync;
        await Eventually.BecomesTrueAsync(() => app.Locks.Asked.Count > 1, "the first attempt was rejected");
        await held.DisposeAsync();

        (await call.WithPatience()).Name.ShouldBe("apples under stock");
    }

    [Fact]
    public async Task A_store_that_is_down_makes_the_service_unavailable()
    {
        await using var app = await StartAsync();
        app.Locks.IsDown = true;
        using var channel = Connect(app);

        (await Should.ThrowAsync<RpcException>(async () => await new Stock.StockClient(channel).TakeAsync(Apples))).StatusCode.ShouldBe(StatusCode.Unavailable);
    }

    [Fact]
    public async Task A_missing_value_is_an_invalid_argument_that_names_it()
    {
        await using var app = await StartAsync("stock:{header:größe}");
        using var channel = Connect(app);

        var refused = await Should.ThrowAsync<RpcException>(async () => await new Stock.StockClient(channel).TakeAsync(Apples));

        refused.StatusCode.ShouldBe(StatusCode.InvalidArgument);
        refused.Status.Detail.ShouldBe("The value of {header:größe} is missing or empty.");
    }

    [Theory]
    [InlineData(GrpcWebMode.GrpcWeb, true)]
    [InlineData(GrpcWebMode.GrpcWeb, false)]
    [InlineData(GrpcWebMode.GrpcWebText, true)]
    [InlineData(GrpcWebMode.GrpcWebText, false)]
    public async Task A_browser_s_client_is_told_the_same(GrpcWebMode mode, bool isTranslatedFirst)
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseRouting();
                if (isTranslatedFirst)
                    app.UseGrpcWeb();
                app.UseLocking();
                if (!isTranslatedFirst)
                    app.UseGrpcWeb();
                app.MapGrpcService<StockService>().EnableGrpcWeb().RequireLock("stock");
            },
            services => services.AddLocking().AddGrpc(),
            onKestrel: true);
        using var channel = GrpcChannel.ForAddress(app.Address, new GrpcChannelOptions
        {
            HttpHandler = new GrpcWebHandler(mode, new HttpClientHandler()),
            HttpVersion = HttpVersion.Version11,
        });
        var client = new Stock.StockClient(channel);

        (await client.TakeAsync(Apples)).Name.ShouldBe("apples under stock");
        await using var held = await app.Locks.Mutex("stock").AcquireAsync(TimeSpan.Zero);
        (await Should.ThrowAsync<RpcException>(async () => await client.TakeAsync(Apples))).StatusCode.ShouldBe(StatusCode.Aborted);
    }

    [Theory]
    [InlineData("class")]
    [InlineData("method")]
    public async Task Its_own_lock_wins_over_a_base_that_disables_locking(string place)
    {
        await using var app = await StartAsync(app => _ = place == "class" ? app.MapGrpcService<LockedClass>() : app.MapGrpcService<LockedMethod>());
        using var channel = Connect(app);

        await new Stock.StockClient(channel).TakeAsync(Apples);

        app.Locks.Granted.ShouldBe([place]);
    }

    private static Task<TestApp> StartAsync(string template = "stock") => StartAsync(app => app.MapGrpcService<StockService>().RequireLock(template));

    private static Task<TestApp> StartAsync(Action<WebApplication> map) => TestApp.StartAsync(
        map,
        services: services =>
        {
            services.AddGrpc();
            services.Configure<KestrelServerOptions>(kestrel => kestrel.ConfigureEndpointDefaults(endpoint => endpoint.Protocols = HttpProtocols.Http2));
        },
        onKestrel: true);

    private static GrpcChannel Connect(TestApp app, RetryPolicy? retries = null) => GrpcChannel.ForAddress(app.Address, new GrpcChannelOptions
    {
        ServiceConfig = retries is null
            ? null
            : new ServiceConfig { MethodConfigs = { new MethodConfig { Names = { MethodName.Default }, RetryPolicy = retries } } },
    });

    [DisableLocking]
    private class FreeClass : Stock.StockBase
    {
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(request);
    }

    [Locked("class")]
    private sealed class LockedClass : FreeClass;

    private class FreeMethod : Stock.StockBase
    {
        [DisableLocking]
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(request);
    }

    private sealed class LockedMethod : FreeMethod
    {
        [Locked("method")]
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(request);
    }

    private sealed class StockService(ILockLease lease) : Stock.StockBase
    {
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(new Item { Name = $"{request.Name} under {lease.Name}" });
    }
}
