using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.AspNetCore.Tests.Pages;
using RedisLocking.AspNetCore.Tests.Transactions;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Tests locks that are acquired after model binding.</summary>
[Tier.Unit]
public sealed class LateLockTests
{
    private const string Ann = """{"name":"Ann"}""";

    [Theory]
    [InlineData("utf-8", "Ann", "ann")]
    [InlineData("utf-16", "ann")]
    public async Task Lock_acquired_after_binding_is_injected_and_held_until_the_middleware_completes(string charset, params string[] expectedLocks)
    {
        string? lockAfterHandler = null;
        await using var app = await TestApp.StartAsync(app =>
        {
            app.UseLocking().Use(async (context, next) =>
            {
                await next(context);
                lockAfterHandler = new LockLeaseAccessor().Find("ann")?.Name.Value;
            });
            app.MapPost("/", [Locked("{body:name}")] (LowerCaseModel user, ILockLease lease, ILockLeaseAccessor held, HttpContext context) =>
                $"{lease.Name} {held.Lease!.Name} {context.Features.Get<ILockLeaseFeature>()!.Lease!.Name}");
        });

        var response = await app.Http.PostAsync("", new StringContent(Ann, Encoding.GetEncoding(charset), "application/json")).ReadTextAsync();

        response.ShouldBe("ann ann ann");
        lockAfterHandler.ShouldBe("ann");
        app.Locks.Released.ShouldBe(expectedLocks.Length);
        app.Locks.Acquired.ShouldBe(expectedLocks);
    }

    [Theory]
    [InlineData("1", "2", 60)]
    [InlineData("2", "1", 0)]
    public async Task Request_waits_for_a_second_lock_only_if_it_sorts_after_the_first(string sent, string bound, int expectedWaitSeconds)
    {
        await using var app = await StartEditAsync(new LockedAttribute("{id}") { WaitMilliseconds = 60_000 });

        await app.Http.PostAsync($"movie?id={sent}", new FormUrlEncodedContent([new("Movie.Id", bound)])).ReadTextAsync();

        app.Locks.Acquired.ShouldBe([sent, bound]);

        // Part of the wait might already have elapsed, so round it up to whole minutes.
        var secondLockWait = app.Locks.Attempts.Last().Wait;
        Math.Ceiling(secondLockWait.TotalMinutes).ShouldBe(expectedWaitSeconds / 60);
    }

    [Fact]
    public async Task Default_model_ID_is_locked_only_if_it_was_sent()
    {
        await using var app = await StartEditAsync(new LockedAttribute("{id}"));

        await app.Http.PostAsync("movie?id=1", new FormUrlEncodedContent([new("Movie.Title", "Up")])).ReadTextAsync();
        await app.Http.PostAsync("movie?id=2", new FormUrlEncodedContent([new("Movie.Id", "0")])).ReadTextAsync();

        app.Locks.Acquired.ShouldBe(["1", "2", "0"]);
    }

    [Fact]
    public async Task Conflict_after_binding_is_displayed_in_the_form()
    {
        await using var app = await StartEditAsync(new LockedAttribute("{id}") { ShowConflictInForm = true });
        await using var held = await app.Locks.Mutex("2").AcquireAsync(TimeSpan.Zero);
        app.Http.DefaultRequestHeaders.Add("Accept", "text/html");

        using var response = await app.Http.PostAsync("movie?id=1", new FormUrlEncodedContent([new("Movie.Id", "2")]));

        response.StatusCode.ShouldBe(HttpStatusCode.Conflict);
        (await response.Content.ReadAsStringAsync()).Trim().ShouldBe("not saved, 1 errors");
        (await app.Locks.IsHeldAsync("1")).ShouldBeFalse();
    }

    [Fact]
    public async Task Value_that_an_action_filter_changes_is_also_locked()
    {
        await using var app = await TestApp.StartAsync(app => app.MapControllers(), services: services => OneController.Add<TrimmingController>(services));

        (await app.Http.PostAsync("trim?name=+ann", content: null).ReadTextAsync()).ShouldBe("ann");

        app.Locks.Acquired.ShouldBe([" ann", "ann"]);
    }

    [Theory]
    [InlineData("default?id=abc", "7")]
    [InlineData("default?id=8&id=9", "8")]
    [InlineData("last?id=8", "9")]
    public async Task Value_that_is_known_only_after_MVC_binding_is_locked(string path, string value)
    {
        await using var app = await TestApp.StartAsync(app => app.MapControllers(), services: services => OneController.Add<ChoosingController>(services));

        (await app.Http.PostAsync(path, content: null).ReadTextAsync()).ShouldBe(value);

        app.Locks.Acquired.Last().ShouldBe(value);
    }

    [Fact]
    public async Task Lock_acquired_after_binding_fences_the_transaction()
    {
        await using var app = await FencedApp.StartAsync(app =>
            app.MapPost("/", [Locked("{body:name}"), Fenced] (LowerCaseModel user, RecordedDatabase database) => FencedApp.CreateAsync(database)));

        await app.Http.PostJsonAsync("", Ann).ReadTextAsync();

        app.GetDatabase().Steps.ShouldBe("begin, guard Ann, guard ann, write, commit");
    }

    [Fact]
    public async Task Loss_of_a_lock_acquired_after_binding_aborts_the_request()
    {
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", async (LowerCaseModel user, HttpContext context, ILockProvider locks) =>
        {
            ((FakeLockProvider)locks).Lose("ann");
            await context.RequestAborted.WaitForCancellationAsync();
        }).RequireLock("{body:name}", new LockPolicy { WhenLost = WhenLost.Abort }), onKestrel: true);

        await Should.ThrowAsync<HttpRequestException>(() => app.Http.PostJsonAsync("", Ann).WithTestTimeout());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Conflict_after_binding_is_not_stored_as_the_idempotent_response(bool atMostOnce)
    {
        await using var app = await IdempotentApp.StartAsync(app =>
            app.MapPost("/", [Locked("{body:name}")] (LowerCaseModel user) => "ran").RequireIdempotency(new IdempotencyPolicy { AtMostOnce = atMostOnce }));

        await using (await app.Locks.Mutex("ann").AcquireAsync(TimeSpan.Zero))
            (await app.Http.PostAsync("", ["k"], Ann).GetStatusAsync()).ShouldBe(409);

        (await app.Http.PostAsync("", ["k"], Ann).ReadTextAsync()).ShouldBe("ran");
        (await app.Http.PostAsync("", ["k"], Ann)).IsReplay().ShouldBeTrue();
    }

    [Fact]
    public async Task Message_with_ShareHeld_runs_under_the_lock_acquired_after_binding()
    {
        await using var app = await TestApp.StartBareAsync(
            app => app.MapPost("/", [Locked("{body:name}")] (LowerCaseModel user, IMessageLocks locks) =>
                locks.RunAsync(new Register(user.Name!), _ => Task.FromResult("ran"))),
            services => services.AddRedisLocksWithTestProvider().AddInMemoryLocking());

        (await app.Http.PostJsonAsync("", Ann).ReadTextAsync()).ShouldBe("ran");
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    private static Task<TestApp> StartEditAsync(LockedAttribute locked) =>
        TestApp.StartAsync(app => app.MapRazorPages().RequireLock(locked), services: OnlyPages.Add("/Movie"));

    [Locked("{Name}", ShareHeld = true)]
    public sealed record Register(string Name);

    public sealed class TrimmingController(ILockLease lease) : Controller
    {
        [HttpPost("trim"), Locked("{query:name}")]
        public string Trim(string name) => lease.Name.Value == name ? name : "another lease";

        public override void OnActionExecuting(ActionExecutingContext context) =>
            context.ActionArguments["name"] = ((string)context.ActionArguments["name"]!).Trim();
    }

    public sealed class ChoosingController : ControllerBase
    {
        [HttpPost("default"), Locked("{id}")]
        public IActionResult Default(int id = 7) => Ok(id);

        [HttpPost("last"), Locked("{id}"), SetIdToNine(Order = int.MaxValue)]
        public IActionResult Last(int id) => Ok(id);
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class SetIdToNineAttribute : ActionFilterAttribute
    {
        public override void OnActionExecuting(ActionExecutingContext context) => context.ActionArguments["id"] = 9;
    }
}
