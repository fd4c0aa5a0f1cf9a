using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.AspNetCore.Tests.Pages;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Transactions;

/// <summary>Verifies that the application fails to start if a fenced endpoint can't run in a transaction.</summary>
[Tier.Unit]
public sealed class FencedStartupTests
{
    private static readonly Dictionary<string, Action<WebApplication>> InvalidEndpoints = new()
    {
        ["no lock or idempotency key"] = app => app.MapPost("/", [Fenced] () => ""),
        ["conflicting attributes"] = app => app.MapGroup("").WithMetadata(new RecordedFenceAttribute("audit")).MapPost("/", [Locked("a"), Fenced] () => ""),
        ["read lock"] = app => app.MapPost("/", [Locked("a", Mode = LockMode.Read), Fenced] () => ""),
        ["semaphore"] = app => app.MapPost("/", [Locked("a", Permits = 2), Fenced] () => ""),
        ["lock that is skipped during an outage"] = app =>
            app.MapPost("/", [Fenced] () => "").RequireLock("a", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed }),
        ["idempotency check that is skipped during an outage"] = app =>
            app.MapPost("/", [Fenced] () => "").RequireIdempotency(new IdempotencyPolicy { WhenUnavailable = WhenUnavailable.Proceed }),
        ["SignalR hub"] = app => app.MapHub<Chat>("/chat"),
    };

    [Theory]
    [InlineData("no lock or idempotency key", "add [Locked] or [Idempotent]")]
    [InlineData("conflicting attributes", "two different [Fenced]")]
    [InlineData("read lock", "readers and the holders")]
    [InlineData("semaphore", "of a semaphore")]
    [InlineData("lock that is skipped during an outage", "WhenUnavailable.Proceed")]
    [InlineData("idempotency check that is skipped during an outage", "without a guard")]
    [InlineData("SignalR hub", "a SignalR hub")]
    public async Task Invalid_fenced_endpoint_fails_startup(string scenario, string expectedError) =>
        (await GetStartupErrorAsync(InvalidEndpoints[scenario], services => services.AddSignalR())).ShouldContain(expectedError);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Startup_fails_if_the_fenced_database_is_not_registered(bool withMiddleware) =>
        (await GetStartupErrorAsync(
            app => app.MapPost("/", [Locked("a"), Fenced] () => ""), services => AddOtherStore(services.RemoveAll<RecordedDatabase>()), withMiddleware))
            .ShouldEndWith("cannot run in a transaction. Register the database.");

    [Fact]
    public async Task Only_an_idempotent_endpoint_requires_the_response_store_of_its_database()
    {
        (await GetStartupErrorAsync(app => app.MapPost("/", [Idempotent, Fenced] () => ""), AddOtherStore))
            .ShouldEndWith("Its stored responses are not read.");

        await using var app = await FencedApp.StartAsync(app => app.MapPost("/", [Locked("a"), Fenced] () => ""), AddOtherStore);
        (await app.Http.PostAsync("", []).GetStatusAsync()).ShouldBe(200);
    }

    [Fact]
    public async Task Fenced_attribute_on_a_page_handler_method_fails_startup() =>
        (await GetStartupErrorAsync(app => app.MapRazorPages(), OnlyPages.Add("/Wrong/Transaction")))
            .ShouldContain("TransactionModel.OnPost of the page '/Wrong/Transaction' cannot be [Fenced]");

    [Fact]
    public async Task WithLockAttributesOf_copies_the_Fenced_attribute_to_the_endpoint()
    {
        await using var app = await FencedApp.StartAsync(app => app.MapPost("/", () => "").WithLockAttributesOf(typeof(Chat)));

        await app.Http.PostAsync("", []).ReadTextAsync();
        app.GetDatabase().Steps.ShouldBe("begin, guard chat, commit");
    }

    [Fact]
    public async Task Fenced_endpoint_that_routing_did_not_select_is_rejected()
    {
        await using var app = await FencedApp.StartAsync(app =>
        {
            app.MapGet("/other", () => "");
            app.Use((context, next) =>
            {
                context.SetEndpoint(
                    new Endpoint(_ => Task.CompletedTask, new EndpointMetadataCollection(new LockedAttribute("a"), new FencedAttribute()), "own"));
                return next(context);
            }).UseLocking();
        });

        (await app.Http.PostAsync("", []).GetStatusAsync()).ShouldBe(500);
        app.Locks.Acquired.ShouldBeEmpty();
    }

    private static void AddOtherStore(IServiceCollection services) =>
        services.AddSingleton(provider => ((FakeLockProvider)provider.GetRequiredService<ILockProvider>()).ResponseStore);

    private static async Task<string> GetStartupErrorAsync(Action<WebApplication> map, Action<IServiceCollection> services, bool withMiddleware = false) =>
        (await Should.ThrowAsync<InvalidOperationException>(() => FencedApp.StartAsync(map, services, withMiddleware))).Message;

    [Locked("chat"), Fenced]
    private sealed class Chat : Hub;
}
