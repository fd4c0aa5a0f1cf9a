using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Rejections;

/// <summary>Tests the response to a request that fails to acquire its lock.</summary>
[Tier.Unit]
public sealed class RejectionTests
{
    private const string Secret = "s3cret";

    [Fact]
    public async Task Conflict_returns_409_with_Retry_After()
    {
        await using var app = await StartAsync();
        await using var held = await app.Locks.Mutex($"order:{Secret}").AcquireAsync(TimeSpan.Zero);

        using var response = await app.Http.PostAsync($"orders/{Secret}", content: null);

        await response.ShouldBeProblemAsync(HttpStatusCode.Conflict);
        response.Headers.RetryAfter!.Delta.ShouldBe(TimeSpan.FromSeconds(1));
        await ShouldNotLeakDetailsAsync(app, response, held);
    }

    [Fact]
    public async Task Unavailable_lock_store_returns_503_with_Retry_After()
    {
        await using var app = await StartAsync();
        app.Locks.IsDown = true;

        using var response = await app.Http.PostAsync($"orders/{Secret}", content: null);

        await response.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        response.Headers.RetryAfter!.Delta.ShouldBe(TimeSpan.FromSeconds(1));
        (await response.Content.ReadAsStringAsync()).ShouldNotContain(Secret);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Id.ShouldBe(LogEventIds.RejectedAsUnavailable);
    }

    [Fact]
    public async Task Proceed_policy_runs_without_the_lock_if_the_store_is_unavailable()
    {
        await using var app = await TestApp.StartAsync(app =>
            app.MapGet("/", (HttpContext context, ILockLeaseAccessor accessor) =>
                $"{context.Features.Get<ILockLeaseFeature>()!.Lease is null} {accessor.Lease is null}")
                .RequireLock("a", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed }));
        app.Locks.IsDown = true;

        (await app.Http.GetStringAsync("")).ShouldBe("True True");
        app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain("is served without its lock");

        app.Locks.IsDown = false;
        (await app.Http.GetStringAsync("")).ShouldBe("False False");
    }

    [Fact]
    public async Task Proceed_policy_returns_503_if_the_name_is_held_as_another_lock_type()
    {
        await using var app = await TestApp.StartAsync(app =>
            app.MapGet("/", () => "").RequireLock("a", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed }));
        await using var held = await app.Locks.WriteLock("a").AcquireAsync(TimeSpan.Zero);

        using var response = await app.Http.GetAsync("");

        await response.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
    }

    [Fact]
    public async Task Retry_After_is_rounded_up_to_whole_seconds()
    {
        await using var app = await TestApp.StartAsync(app =>
            app.MapGet("/", () => "").RequireLock("a", new LockPolicy { RetryAfter = TimeSpan.FromSeconds(2.1) }));
        await using var held = await app.Locks.Mutex("a").AcquireAsync(TimeSpan.Zero);

        using var response = await app.Http.GetAsync("");

        response.Headers.RetryAfter!.Delta.ShouldBe(TimeSpan.FromSeconds(3));
    }

    [Fact]
    public async Task Rejection_applies_CustomizeProblemDetails()
    {
        await using var app = await StartAsync(services: services =>
            services.AddProblemDetails(options => options.CustomizeProblemDetails = context => context.ProblemDetails.Extensions["node"] = "n1"));
        await using var held = await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero);

        using var response = await app.Http.PostAsync("orders/7", content: null);

        (await response.ShouldBeProblemAsync(HttpStatusCode.Conflict)).GetProperty("node").GetString().ShouldBe("n1");
    }

    [Fact]
    public async Task RejectionStatusCode_changes_the_status_of_a_conflict()
    {
        await using var app = await StartAsync(locking => locking.RejectionStatusCode = StatusCodes.Status423Locked);
        await using var held = await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero);

        using var response = await app.Http.PostAsync("orders/7", content: null);

        response.StatusCode.ShouldBe(HttpStatusCode.Locked);
        response.Content.Headers.ContentType!.MediaType.ShouldBe("application/problem+json");
    }

    [Fact]
    public async Task OnRejected_receives_the_reason_and_can_modify_the_problem()
    {
        var rejections = new List<(LockRejectionReason Reason, int? Status, double? RetryAfter)>();
        await using var app = await TestApp.StartAsync(
            MapOrders,
            locking => locking.OnRejected = (rejected, _) =>
            {
                rejections.Add((rejected.Reason, rejected.ProblemDetails.Status, rejected.RetryAfter?.TotalSeconds));
                rejected.ProblemDetails.Type = "urn:mine";
                rejected.HttpContext.Response.Headers["X-Rejected"] = "yes";
                return ValueTask.CompletedTask;
            },
            services => services.Configure<LockPolicies>(policies => policies.AcceptAnyValue = false));

        await using (await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero))
        {
            using var conflict = await app.Http.PostAsync("orders/7", content: null);
            (await conflict.ShouldBeProblemAsync(HttpStatusCode.Conflict)).GetProperty("type").GetString().ShouldBe("urn:mine");
            conflict.Headers.GetValues("X-Rejected").ShouldBe(["yes"]);
        }

        await app.Http.PostAsync("orders/%7D", content: null); // A brace is invalid in a lock name.
        app.Locks.IsDown = true;
        await app.Http.PostAsync("orders/7", content: null);

        rejections.ShouldBe(
            [(LockRejectionReason.Conflict, 409, 1), (LockRejectionReason.InvalidRequest, 400, null), (LockRejectionReason.Unavailable, 503, 1)]);
    }

    [Fact]
    public async Task OnRejected_can_write_the_response()
    {
        await using var app = await StartAsync(locking => locking.OnRejected = async (rejected, cancellationToken) =>
        {
            rejected.HttpContext.Response.StatusCode = StatusCodes.Status429TooManyRequests;
            await rejected.HttpContext.Response.WriteAsync("later", cancellationToken);
        });
        await using var held = await app.Locks.Mutex("order:7").AcquireAsync(TimeSpan.Zero);

        using var response = await app.Http.PostAsync("orders/7", content: null);

        response.StatusCode.ShouldBe(HttpStatusCode.TooManyRequests);
        (await response.Content.ReadAsStringAsync()).ShouldBe("later");
    }

    [Theory]
    [InlineData("unavailable", "Locking is unavailable")]
    [InlineData("lost", "The lock was lost")]
    public async Task Title_distinguishes_a_lost_lease_from_an_outage(string kind, string title)
    {
        await using var app = await TestApp.StartAsync(routes => routes.MapPost("/", string () => throw CreateException(kind)).RequireLock("order"));

        using var response = await app.Http.PostAsync("", content: null);

        var problem = await response.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        problem.GetProperty("title").GetString().ShouldBe(title);
    }

    [Theory]
    [InlineData("conflict", HttpStatusCode.Conflict)]
    [InlineData("unavailable", HttpStatusCode.ServiceUnavailable)]
    [InlineData("lost", HttpStatusCode.ServiceUnavailable)]
    [InlineData("unusable value", HttpStatusCode.BadRequest)]
    [InlineData("other", HttpStatusCode.InternalServerError)]
    public async Task Unhandled_lock_exception_produces_the_same_response_as_the_middleware(string kind, HttpStatusCode status)
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.UseExceptionHandler();
                pipeline.MapGet("/", string () => throw CreateException(kind));
            },
            services => services.AddRedisLocksWithTestProvider().AddProblemDetails());

        using var response = await app.Http.GetAsync("");

        await response.ShouldBeProblemAsync(status);
        (response.Headers.RetryAfter is not null).ShouldBe(status is HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable);
        (await response.Content.ReadAsStringAsync()).ShouldNotContain(Secret);
    }

    [Theory]
    [InlineData("attribute", 1)]
    [InlineData("handler", 39)]
    public async Task Debug_entry_of_a_conflict_includes_the_name_of_the_held_lock(string route, int eventId)
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            app.MapPost("/attribute/{id}", [Locked("order:{id}")] (string id) => "");
            app.MapPost("/handler/{id}", (string id, ILockProvider locks) => locks.Mutex($"order:{id}").RunAsync(TimeSpan.Zero, (_, _) => Task.CompletedTask));
        });
        await using var held = await app.Locks.Mutex($"order:{Secret}").AcquireAsync(TimeSpan.Zero);

        using var response = await app.Http.PostAsync($"{route}/{Secret}", content: null);

        await response.ShouldBeProblemAsync(HttpStatusCode.Conflict);
        app.Logs.FromLibrary(LogLevel.Debug).ShouldContain(line => line.Id == eventId && line.Text.EndsWith($"'order:{Secret}'", StringComparison.Ordinal));
        await ShouldNotLeakDetailsAsync(app, response, held);
    }

    private static Exception CreateException(string kind) => kind switch
    {
        "conflict" => new LockConflictException(Secret, TimeSpan.Zero),
        "unavailable" => new LockUnavailableException(Secret, Secret),
        "lost" => new LockLostException(Secret, Secret),
        "unusable value" => new LockTemplateValueException(LockTemplate.Parse("order:{Id}").Placeholders[0], "is missing or empty"),
        _ => new InvalidOperationException(Secret),
    };

    private static async Task ShouldNotLeakDetailsAsync(TestApp app, HttpResponseMessage response, ILockLease held)
    {
        var text = response.Headers + await response.Content.ReadAsStringAsync();
        text.ShouldNotContain(Secret);
        text.ShouldNotContain(held.LeaseId);
        text.ShouldNotContain(held.FencingToken.ToString());
        app.Logs.FromLibrary(LogLevel.Information).Where(line => line.Text.Contains(Secret, StringComparison.Ordinal)).ShouldBeEmpty();
    }

    private static Task<TestApp> StartAsync(Action<LockingOptions>? locking = null, Action<IServiceCollection>? services = null) =>
        TestApp.StartAsync(MapOrders, locking, services);

    private static void MapOrders(WebApplication app) => app.MapPost("/orders/{id}", (string id) => "").RequireLock("order:{id}");
}
