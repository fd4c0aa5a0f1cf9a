using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Pages;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that invalid settings are detected at startup or, at the latest, on the first request.</summary>
[Tier.Unit]
public sealed class IdempotencyStartupTests
{
    [Fact]
    public async Task Startup_fails_for_an_unknown_idempotency_policy_or_an_invalid_wait()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => IdempotentApp.StartAsync(
            app =>
            {
                app.MapPost("/one", () => "").WithDisplayName("One").RequireIdempotency("lnog");
                app.MapPost("/two", [Idempotent(WaitMilliseconds = -2)] () => "").WithDisplayName("Two");
            },
            options => options.AddPolicy("long", new IdempotencyPolicy { KeepFor = TimeSpan.FromDays(30) })));

        failure.Message.ShouldContain(
            "The endpoint 'One' cannot be [Idempotent]. There is no idempotency policy 'lnog'. Use one of the registered policies ('long').");
        failure.Message.ShouldContain("The endpoint 'Two' cannot be [Idempotent]. WaitMilliseconds of [Idempotent] must be 0 or more");
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("idempotency locking", 0)]
    [InlineData("locking", 1)]
    [InlineData("locking idempotency", 1)]
    public async Task Warning_is_logged_once_when_locking_runs_before_idempotency(string order, int warnings)
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                foreach (var middleware in order.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                {
                    if (middleware == "locking")
                        pipeline.UseLocking();
                    else
                        pipeline.UseIdempotency();
                }
                pipeline.MapPost("/orders", () => "done").RequireLock("order").RequireIdempotency();
            },
            services => services.AddRedisLocksWithTestProvider());

        // Send two requests, to verify that the warning is logged only once.
        await app.Http.PostAsync("orders", ["a"]).ReadTextAsync();
        await app.Http.PostAsync("orders", ["b"]).ReadTextAsync();

        app.Logs.Lines.Count(line => line.Text.Contains("before app.UseLocking()", StringComparison.Ordinal)).ShouldBe(warnings);
    }

    [Fact]
    public async Task Startup_fails_when_a_SignalR_hub_is_idempotent() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => IdempotentApp.StartAsync(
            app => app.MapHub<EmptyHub>("/hub").RequireIdempotency(), services: services => services.AddSignalR()))).Message.ShouldContain("a SignalR hub");

    [Fact]
    public async Task Startup_fails_when_an_idempotency_policy_name_is_added_twice() =>
        (await Should.ThrowAsync<ArgumentException>(() => IdempotentApp.StartAsync(
            _ => { }, options => options.AddPolicy("a", new IdempotencyPolicy()).AddPolicy("a", new IdempotencyPolicy()))))
                .Message.ShouldContain("'a' already exists");

    [Fact]
    public void Invalid_idempotency_policy_value_throws_with_the_valid_range()
    {
        GetErrorMessage(() => new IdempotencyPolicy { KeepFor = TimeSpan.Zero }).ShouldContain("KeepFor must be between 1 second and 365 days");
        GetErrorMessage(() => new IdempotencyPolicy { KeepFor = TimeSpan.FromDays(366) }).ShouldContain("KeepFor must be");
        GetErrorMessage(() => new IdempotencyPolicy { MaxAnswerBytes = 0 }).ShouldContain("MaxAnswerBytes must be between 1 byte and 16 MB");
        GetErrorMessage(() => new IdempotencyPolicy { MaxRequestBytes = 0 }).ShouldContain("MaxRequestBytes must be between 1 byte and 1 GB");
        GetErrorMessage(() => new IdempotencyPolicy { Wait = TimeSpan.FromSeconds(-2) }).ShouldContain("Wait must be");
        GetErrorMessage(() => new IdempotencyPolicy { ExcludedHeaders = [""] }).ShouldContain("ExcludedHeaders has an empty name");

        static string GetErrorMessage(Func<IdempotencyPolicy> create) => Should.Throw<ArgumentException>(() => create()).Message;
    }

    [Fact]
    public async Task Idempotent_endpoint_throws_when_authentication_runs_after_the_middleware()
    {
        await using var app = await TestApp.StartBareAsync(
            app =>
            {
                app.UseIdempotency();
                app.Use((context, next) =>
                {
                    context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("sub", "ada")], "test"));
                    return next(context);
                });
                app.MapPost("/", () => "").RequireIdempotency();
            },
            services => services.AddRedisLocksWithTestProvider());

        (await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("", ["a"]))).Message.ShouldContain("the caller was not known yet");
    }

    [Fact]
    public async Task Startup_fails_when_a_page_handler_method_is_idempotent()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(
            () => IdempotentApp.StartAsync(app => app.MapRazorPages(), services: OnlyPages.Add("/Wrong/Repeated")));

        failure.Message.ShouldContain("The handler RepeatedModel.OnPost of the page '/Wrong/Repeated' cannot be [Idempotent] individually");
        failure.Message.ShouldContain("Put [Idempotent] on the page model");
    }

    [Fact]
    public async Task Endpoint_can_disable_the_idempotency_of_its_group()
    {
        var runs = 0;
        await using var app = await IdempotentApp.StartAsync(app =>
        {
            var group = app.MapGroup("").RequireIdempotency();
            group.MapPost("/convention", () => ++runs).DisableIdempotency();
            group.MapPost("/attribute", [DisableIdempotency] () => ++runs);
        });

        // No key is required, and a duplicate key is ignored, so all four requests run.
        await app.Http.PostAsync("convention", []).ReadTextAsync();
        await app.Http.PostAsync("convention", ["a"]).ReadTextAsync();
        await app.Http.PostAsync("attribute", ["a"]).ReadTextAsync();
        (await app.Http.PostAsync("attribute", ["a"]).ReadTextAsync()).ShouldBe("4");
    }

    private sealed class EmptyHub : Hub;
}
