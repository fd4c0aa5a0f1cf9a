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
    public async Task Grpc_call_runs_under_its_lock()
    {
        await using var app = await StartAsync();
        using var channel = Connect(app);

        (await new Stock.StockClient(channel).TakeAsync(Apples)).Name.ShouldBe("apples under stock");
    }

    [Fact]
    public async Task Grpc_call_fails_with_Aborted_if_its_lock_is_held()
    {
        await using var app = await StartAsync();
        await using var held = await app.Locks.Mutex("stock").AcquireAsync(TimeSpan.Zero);
        using var channel = Connect(app);

        var rejected = await Should.ThrowAsync<RpcException>(async () => await new Stock.StockClient(channel).TakeAsync(Apples));

        rejected.StatusCode.ShouldBe(StatusCode.Aborted);
        rejected.Status.Detail.ShouldStartWith("A conflicting request is being processed.");
        rejected.Trailers.GetValue("grpc-retry-pushback-ms").ShouldBe("1000");
    }

    [Fact]
    public async Task Grpc_retry_policy_retries_until_the_lock_is_free()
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

        // The first acquire attempt is the test's, and the later ones are the call's.
        await Eventually.BecomesTrueAsync(() => app.Locks.Attempts.Count > 1, "the first attempt was rejected");
        await held.DisposeAsync();

        (await call.WithTestTimeout()).Name.ShouldBe("apples under stock");
    }

    [Fact]
    public async Task Grpc_call_fails_with_Unavailable_if_the_lock_store_is_down()
    {
        await using var app = await StartAsync();
        app.Locks.IsDown = true;
        using var channel = Connect(app);

        (await Should.ThrowAsync<RpcException>(async () => await new Stock.StockClient(channel).TakeAsync(Apples))).StatusCode.ShouldBe(StatusCode.Unavailable);
    }

    [Fact]
    public async Task Grpc_call_fails_with_InvalidArgument_if_a_value_is_missing()
    {
        await using var app = await StartAsync("stock:{header:größe}");
        using var channel = Connect(app);

        var rejected = await Should.ThrowAsync<RpcException>(async () => await new Stock.StockClient(channel).TakeAsync(Apples));

        rejected.StatusCode.ShouldBe(StatusCode.InvalidArgument);
        rejected.Status.Detail.ShouldBe("The value of {header:größe} is missing or empty.");
    }

    [Theory]
    [InlineData(GrpcWebMode.GrpcWeb, true)]
    [InlineData(GrpcWebMode.GrpcWeb, false)]
    [InlineData(GrpcWebMode.GrpcWebText, true)]
    [InlineData(GrpcWebMode.GrpcWebText, false)]
    public async Task Grpc_Web_call_fails_with_Aborted_if_its_lock_is_held(GrpcWebMode mode, bool isGrpcWebBeforeLocking)
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseRouting();
                if (isGrpcWebBeforeLocking)
                    app.UseGrpcWeb();
                app.UseLocking();
                if (!isGrpcWebBeforeLocking)
                    app.UseGrpcWeb();
                app.MapGrpcService<StockService>().EnableGrpcWeb().RequireLock("stock");
            },
            services => services.AddRedisLocksWithTestProvider().AddGrpc(),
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
    public async Task Grpc_service_lock_overrides_DisableLocking_on_its_base(string target)
    {
        await using var app = await StartAsync(app =>
        {
            if (target == "class")
                app.MapGrpcService<LockedClass>();
            else
                app.MapGrpcService<LockedMethod>();
        });
        using var channel = Connect(app);

        await new Stock.StockClient(channel).TakeAsync(Apples);

        app.Locks.Acquired.ShouldBe([target]);
    }

    [Fact]
    public async Task Startup_fails_if_a_gRPC_method_drops_the_lock_of_its_service_or_base_method()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => StartAsync(app => app.MapGrpcService<OverridingMethod>()));

        failure.Message.ShouldContain("""It would acquire "derived" but not "base", "class", because""");
    }

    private static Task<TestApp> StartAsync(string template = "stock") =>
        StartAsync(app => app.MapGrpcService<StockService>().RequireLock(new LockedAttribute(template) { WhenValueIsMissing = WhenValueIsMissing.Reject }));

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
    private class UnlockedClass : Stock.StockBase
    {
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(request);
    }

    [Locked("class")]
    private sealed class LockedClass : UnlockedClass;

    private class UnlockedMethod : Stock.StockBase
    {
        [DisableLocking]
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(request);
    }

    private sealed class LockedMethod : UnlockedMethod
    {
        [Locked("method")]
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(request);
    }

    private class OverriddenMethod : Stock.StockBase
    {
        [Locked("base")]
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(request);
    }

    [Locked("class")]
    private sealed class OverridingMethod : OverriddenMethod
    {
        [Locked("derived")]
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(request);
    }

    private sealed class StockService(ILockLease lease) : Stock.StockBase
    {
        public override Task<Item> Take(Item request, ServerCallContext context) => Task.FromResult(new Item { Name = $"{request.Name} under {lease.Name}" });
    }
}
