using System.Net;
using FastEndpoints;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.SetUp.Tests.Pipelines;

[Tier.System]
public sealed class FastEndpointsTests
{
    [Fact]
    public async Task FastEndpoints_endpoint_and_command_run_under_their_locks_and_conflicts_return_409()
    {
        await using var app = await StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        var locks = app.Services.GetRequiredService<ILockProvider>();

        await using var others = await locks.AllOf(locks.Mutex("order:2"), locks.Mutex("card:3")).AcquireAsync(TimeSpan.Zero);

        (await (await http.PostAsync("pay/1", content: null)).Content.ReadAsStringAsync()).ShouldBe("card:1 order:1");

        // Request 2 conflicts on the lock of the endpoint, and request 3 on the lock of the command.
        (await http.PostAsync("pay/2", content: null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await http.PostAsync("pay/3", content: null)).StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Fact]
    public async Task FastEndpoints_request_class_lock_is_acquired_after_binding()
    {
        await using var app = await StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        await using var other = await app.Services.GetRequiredService<ILockProvider>().Mutex("cart:2").AcquireAsync(TimeSpan.Zero);

        (await (await http.PostAsJsonAsync("checkout", new { Id = 1 })).Content.ReadAsStringAsync()).ShouldBe("cart:1");

        // The query string overrides the body, and the preprocessor removes the sign, so both requests need the lock of cart 2.
        (await http.PostAsJsonAsync("checkout?id=02", new { Id = 1 })).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await http.PostAsJsonAsync("checkout", new { Id = -2 })).StatusCode.ShouldBe(HttpStatusCode.Conflict);

        // FastEndpoints still reports a value that it can't bind.
        (await (await http.PostAsJsonAsync("checkout?id=x", new { Id = 1 })).Content.ReadAsStringAsync()).ShouldContain("\"errors\"");

        var apiGroups = app.Services.GetRequiredService<IApiDescriptionGroupCollectionProvider>().ApiDescriptionGroups.Items;
        var checkoutApi = apiGroups.SelectMany(group => group.Items).Single(api => api.RelativePath == "checkout");
        checkoutApi.SupportedResponseTypes.ShouldContain(response => response.StatusCode == 409);
    }

    [Fact]
    public async Task FastEndpoints_request_class_locks_each_element_of_its_list()
    {
        await using var app = await StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        await using var other = await app.Services.GetRequiredService<ILockProvider>().Mutex("cart:3").AcquireAsync(TimeSpan.Zero);

        using var merged = await http.PostAsJsonAsync("merge", new MergeRequest([new() { Id = 2 }, new() { Id = 1 }]));
        using var conflict = await http.PostAsJsonAsync("merge", new MergeRequest([new() { Id = 4 }, new() { Id = 3 }]));

        (await merged.Content.ReadAsStringAsync()).Split(' ').ShouldBe(["cart:1", "cart:2"], ignoreOrder: true);
        conflict.StatusCode.ShouldBe(HttpStatusCode.Conflict);
    }

    [Theory]
    [InlineData("once", null, 400, 200)]
    [InlineData("once", "blocked", 403, 200)]
    [InlineData("once", "unknown", 404, 422)] // The 404 is stored, and belongs to another tenant.
    [InlineData("at-most-once", null, 400, 200)]
    [InlineData("at-most-once", "blocked", 403, 200)]
    public async Task FastEndpoints_rejection_is_stored_only_when_it_comes_from_the_handler(
        string policy, string? tenant, int firstStatus, int correctedStatus)
    {
        await using var app = await StartAsync();
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()), DefaultRequestHeaders = { { "Idempotency-Key", "k" } } };

        (await SendAsync(tenant)).ShouldBe(firstStatus);
        (await SendAsync("north")).ShouldBe(correctedStatus);

        async Task<int> SendAsync(string? header)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, policy) { Content = JsonContent.Create(new { }) };
            request.Headers.Add(header is null ? "X-Other" : "X-Tenant", header);
            return (int)(await http.SendAsync(request)).StatusCode;
        }
    }

    private static async Task<WebApplication> StartAsync()
    {
        var builder = WebApplication.CreateBuilder(["--urls=http://127.0.0.1:0"]);
        builder.Logging.ClearProviders();
        var services = builder.Services.AddRedisLocks().AddInMemoryLocking().AddProblemDetails().AddEndpointsApiExplorer()
            .Configure<IdempotencyOptions>(options => options.AddPolicy("at-most-once", new IdempotencyPolicy { AtMostOnce = true }));
        services.AddFastEndpoints(options =>
        {
            options.DisableAutoDiscovery = true;
            options.Assemblies = [typeof(Pay).Assembly];
        });
        #region pipelines-commands-add
        services.AddCommandMiddleware(c => c.Register(typeof(LockMiddleware<,>)));
        #endregion
        var app = builder.Build();
        app.UseExceptionHandler();
        #region pipelines-fastendpoints
        app.UseFastEndpoints(c => c.Endpoints.Configurator = ep => ep.Options(b => b.WithLockAttributesOf(ep.EndpointType)));
        #endregion
        await app.StartAsync();
        return app;
    }

    #region pipelines-commands
    public sealed class LockMiddleware<TCommand, TResult>(IMessageLocks locks) : ICommandMiddleware<TCommand, TResult> where TCommand : ICommand<TResult>
    {
        public Task<TResult> ExecuteAsync(TCommand command, CommandDelegate<TResult> next, CancellationToken ct) => locks.RunAsync(command, _ => next(), ct);
    }
    #endregion

    [Locked("order:{id}")]
    public sealed class Pay : EndpointWithoutRequest
    {
        public override void Configure()
        {
            Post("/pay/{id}");
            AllowAnonymous();
        }

        public override async Task HandleAsync(CancellationToken ct)
        {
            var heldLocks = await new Charge(Route<int>("id")).ExecuteAsync(ct);
            await Send.StringAsync(heldLocks, cancellation: ct);
        }
    }

    [Locked("card:{Id}")]
    public sealed record Charge(int Id) : ICommand<string>;

    public sealed class ChargeHandler : ICommandHandler<Charge, string>
    {
        public Task<string> ExecuteAsync(Charge command, CancellationToken ct) =>
            Task.FromResult(string.Join(' ', new LockLeaseAccessor().Leases.Select(lease => lease.Name)));
    }

    [Locked("cart:{Id}")]
    public sealed class Cart
    {
        public int Id { get; set; }
    }

    public sealed class DropSign : IPreProcessor<Cart>
    {
        public Task PreProcessAsync(IPreProcessorContext<Cart> context, CancellationToken ct)
        {
            if (context.Request is { } cart)
                cart.Id = Math.Abs(cart.Id);

            return Task.CompletedTask;
        }
    }

    public sealed class Checkout(ILockLeaseAccessor held) : Endpoint<Cart>
    {
        public override void Configure()
        {
            Post("/checkout");
            AllowAnonymous();
            PreProcessor<DropSign>();
        }

        public override Task HandleAsync(Cart req, CancellationToken ct) => Send.StringAsync(held.Lease!.Name.Value, cancellation: ct);
    }

    [Locked("cart:{Carts.Id}")]
    public sealed record MergeRequest(IReadOnlyList<Cart> Carts);

    public sealed class Merge(ILockLeaseAccessor held) : Endpoint<MergeRequest>
    {
        public override void Configure()
        {
            Post("/merge");
            AllowAnonymous();
        }

        public override Task HandleAsync(MergeRequest req, CancellationToken ct) =>
            Send.StringAsync(string.Join(' ', held.Lease!.Parts.Select(lease => lease.Name)), cancellation: ct);
    }

    public sealed class Order
    {
        [FromHeader("X-Tenant")]
        public string? Tenant { get; set; }
    }

    [Idempotent]
    public sealed class Once() : OrderEndpoint("/once");

    [Idempotent(Policy = "at-most-once")]
    public sealed class AtMostOnce() : OrderEndpoint("/at-most-once");

    public abstract class OrderEndpoint(string route) : Endpoint<Order>
    {
        public override void Configure()
        {
            Post(route);
            AllowAnonymous();
            PreProcessor<BlockTenant>();
        }

        public override Task HandleAsync(Order req, CancellationToken ct) => Send.StringAsync("", req.Tenant is "unknown" ? 404 : 200, cancellation: ct);
    }

    public sealed class BlockTenant : IPreProcessor<Order>
    {
        public Task PreProcessAsync(IPreProcessorContext<Order> context, CancellationToken ct) =>
            context.Request?.Tenant is "blocked" ? context.HttpContext.Response.SendForbiddenAsync(ct) : Task.CompletedTask;
    }
}
