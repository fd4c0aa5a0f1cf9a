using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Pages;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests that invalid settings are detected at startup or, at the latest, on the first request.</summary>
[Tier.Unit]
public sealed class IdempotencyStartTests
{
    [Fact]
    public async Task An_unknown_policy_and_a_wrong_wait_stop_the_start()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => IdempotentApp.StartAsync(
            app =>
            {
                app.MapPost("/one", () => "").WithDisplayName("One").RequireIdempotency("lnog");
                app.MapPost("/two", [Idempotent(WaitMilliseconds = -2)] () => "").WithDisplayName("Two");
            },
            options => options.AddPolicy("long", new IdempotencyPolicy { KeepFor = TimeSpan.FromDays(30) })));

        failure.Message.ShouldContain("The endpoint 'One' cannot be [Idempotent]. There is no idempotency policy 'lnog'; named are 'long'.");
        failure.Message.ShouldContain("The endpoint 'Two' cannot be [Idempotent]. WaitMilliseconds of [Idempotent] must be 0 or more");
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("idempotency locking", 0)]
    [InlineData("locking", 1)]
    [InlineData("locking idempotency", 1)]
    public async Task A_lock_that_a_replay_would_need_is_warned_of_once(string order, int warnings)
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                foreach (var middleware in order.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    _ = middleware == "locking" ? pipeline.UseLocking() : pipeline.UseIdempotency();
                pipeline.MapPost("/orders", () => "done").RequireLock("order").RequireIdempotency();
            },
            services => services.AddEndpointLocking());

        await app.Http.PostAsync("orders", ["a"]).TextAsync();
        await app.Http.PostAsync("orders", ["b"]).TextAsync();

        app.Logs.Lines.Count(line => line.Text.Contains("before app.UseLocking()", StringComparison.Ordinal)).ShouldBe(warnings);
    }

    [Fact]
    public async Task A_hub_cannot_be_idempotent() =>
        (await Should.ThrowAsync<InvalidOperationException>(() => IdempotentApp.StartAsync(
            app => app.MapHub<EmptyHub>("/hub").RequireIdempotency(), services: services => services.AddSignalR()))).Message.ShouldContain("a SignalR hub");

    [Fact]
    public async Task A_policy_that_is_there_twice_stops_the_start() =>
        (await Should.ThrowAsync<ArgumentException>(() => IdempotentApp.StartAsync(
            _ => { }, options => options.AddPolicy("a", new IdempotencyPolicy()).AddPolicy("a", new IdempotencyPolicy())))).Message.ShouldContain("'a' already exists");

    [Fact]
    public void A_value_out_of_its_range_is_refused_with_the_range()
    {
        Refused(() => new IdempotencyPolicy { KeepFor = TimeSpan.Zero }).ShouldContain("KeepFor must be 1 second to 365 days");
        Refused(() => new IdempotencyPolicy { KeepFor = TimeSpan.FromDays(366) }).ShouldContain("KeepFor must be");
        Refused(() => new IdempotencyPolicy { MaxAnswerBytes = 0 }).ShouldContain("MaxAnswerBytes must be 1 byte to 16 MB");
        Refused(() => new IdempotencyPolicy { MaxRequestBytes = 0 }).ShouldContain("MaxRequestBytes must be 1 byte to 1 GB");
        Refused(() => new IdempotencyPolicy { Wait = TimeSpan.FromSeconds(-2) }).ShouldContain("Wait must be");
        Refused(() => new IdempotencyPolicy { ExcludedHeaders = [""] }).ShouldContain("ExcludedHeaders has an empty name");

        static string Refused(Func<IdempotencyPolicy> create) => Should.Throw<ArgumentException>(() => create()).Message;
    }

    [Fact]
    public async Task An_endpoint_does_not_run_without_its_middleware()
    {
        await using var app = await TestApp.StartBareAsync(app => app.MapPost("/", () => "").RequireIdempotency(), services => services.AddIdempotency());

        (await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("", ["a"]))).Message.ShouldContain("Call app.UseIdempotency() after");
    }

    [Fact]
    public async Task An_endpoint_does_not_run_if_the_caller_was_not_known_yet()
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
            services => services.AddIdempotency());

        (await Should.ThrowAsync<InvalidOperationException>(() => app.Http.PostAsync("", ["a"]))).Message.ShouldContain("the caller was not known yet");
    }

    [Fact]
    public async Task A_handler_of_a_page_cannot_be_idempotent_by_itself()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => IdempotentApp.StartAsync(app => app.MapRazorPages(), services: OnlyPages.Add("/Wrong/Repeated")));

        failure.Message.ShouldContain("The handler RepeatedModel.OnPost of the page '/Wrong/Repeated' cannot be [Idempotent] by itself");
        failure.Message.ShouldContain("Put [Idempotent] on the page model");
    }

    [Fact]
    public async Task An_endpoint_can_leave_its_group()
    {
        var runs = 0;
        await using var app = await IdempotentApp.StartAsync(app =>
        {
            var group = app.MapGroup("").RequireIdempotency();
            group.MapPost("/convention", () => ++runs).DisableIdempotency();
            group.MapPost("/attribute", [DisableIdempotency] () => ++runs);
        });

        await app.Http.PostAsync("convention", []).TextAsync();
        await app.Http.PostAsync("convention", ["a"]).TextAsync();
        await app.Http.PostAsync("attribute", ["a"]).TextAsync();
        (await app.Http.PostAsync("attribute", ["a"]).TextAsync()).ShouldBe("4");
    }

    private sealed class EmptyHub : Hub;
}
