using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;
using RedisLocking.AspNetCore.Tests.Pages;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Transactions;

[Tier.Unit]
public sealed class FencedControllerTests
{
    private const string Gold = """{"tier":"Gold"}""";

    public enum Rank
    {
        Basic,
        Gold,
    }

    [Theory]
    [InlineData("fenced", "begin, guard key, keep, commit")]
    [InlineData("once", "store, begin, guard key, keep, commit")] // Another connection must not write during the transaction.
    [InlineData("result", "own, store")]
    [InlineData("value", "own, store")]
    public async Task Stored_response_uses_the_JSON_settings_of_the_controller(string path, string steps)
    {
        await using var app = await StartAsync();

        // The second request is a duplicate, and receives the stored response.
        (await app.Http.PostAsync(path, ["k"]).ReadTextAsync()).ShouldBe(Gold);
        (await app.Http.PostAsync(path, ["k"]).ReadTextAsync()).ShouldBe(Gold);
        app.GetDatabase().Steps.ShouldBe(steps);
    }

    [Fact]
    public async Task KeepAnswerAsync_preserves_the_location_and_works_without_a_key()
    {
        await using var app = await StartAsync();

        using var withKey = await app.Http.PostAsync("value", ["k"]);
        using var withoutKey = await app.Http.PostAsync("value", []);

        withKey.Headers.Location!.AbsolutePath.ShouldBe("/result");
        withoutKey.Headers.Location!.AbsolutePath.ShouldBe("/result");
        (await withoutKey.Content.ReadAsStringAsync()).ShouldBe(Gold);
        app.GetDatabase().Steps.ShouldBe("own, store");
    }

    [Fact]
    public async Task Result_that_is_both_an_IResult_and_an_action_result_is_executed_as_an_IResult()
    {
        await using var app = await StartAsync();

        (await app.Http.PostAsync("both", ["k"]).ReadTextAsync()).ShouldBe("""{"tier":1}""");
    }

    [Theory]
    [InlineData("throws")]
    [InlineData("fails-later")]
    public async Task Exception_that_a_filter_turns_into_200_commits_and_stores_nothing(string path)
    {
        await using var app = await StartAsync();

        (await app.Http.PostAsync(path, ["k"]).ReadTextAsync()).ShouldBe("sorry");
        app.GetDatabase().Steps.ShouldBe("begin, guard key, rollback");
    }

    [Fact]
    public async Task Fenced_Razor_page_uses_a_transaction_only_for_its_form_post()
    {
        await using var app = await FencedApp.StartAsync(app => app.MapRazorPages(), OnlyPages.Add("/Stock"));

        (await app.Http.GetAsync("stock").GetStatusAsync()).ShouldBe(200);
        (await app.Http.PostAsync("stock", []).GetStatusAsync()).ShouldBe(200);
        app.GetDatabase().Steps.ShouldBe("begin, guard stock, commit");
    }

    private static Task<TestApp> StartAsync() => FencedApp.StartAsync(app => app.MapControllers(), services =>
    {
        services.AddRedisLocksWithTestProvider(idempotency: options => options.AddPolicy("once", new IdempotencyPolicy { AtMostOnce = true }));
        OneController.Add<UsersController>(services).AddJsonOptions(json => json.JsonSerializerOptions.Converters.Add(new JsonStringEnumConverter()));
    });

    public sealed record Member(Rank Tier);

    [ApiController]
    [Idempotent(RequireKey = false)]
    public sealed class UsersController : ControllerBase
    {
        [HttpPost("fenced"), Fenced]
        public IActionResult Fenced() => Ok(new Member(Rank.Gold));

        [HttpPost("once"), Fenced, Idempotent(Policy = "once")]
        public IActionResult Once() => Ok(new Member(Rank.Gold));

        [HttpPost("throws"), Fenced, ReturnOkOnException]
        public IActionResult Throws() => throw new FormatException(Request.Path);

        [HttpPost("fails-later"), Fenced, ReturnOkOnException, FailsAfterAction]
        public IActionResult FailsLater() => Ok();

        [HttpPost("result")]
        public async Task<IActionResult> Result() => await HttpContext.KeepAnswerAsync(Ok(new Member(Rank.Gold)), KeepAsync);

        [HttpPost("value")]
        public async Task<ActionResult<Member>> Value()
        {
            ActionResult<Member> created = CreatedAtAction(nameof(Result), new Member(Rank.Gold));
            return await HttpContext.KeepAnswerAsync(created, KeepAsync);
        }

        [HttpPost("both")]
        public Task<IResult> Both() => HttpContext.KeepAnswerAsync(new DualResult(), KeepAsync);

        private Task KeepAsync(AnswerToKeep response) => HttpContext.RequestServices.GetRequiredService<RecordedDatabase>().StepAsync("own");
    }

    private sealed class DualResult() : ObjectResult(new Member(Rank.Gold)), IResult
    {
        public Task ExecuteAsync(HttpContext httpContext) => Results.Ok(Value).ExecuteAsync(httpContext);
    }

    private sealed class FailsAfterActionAttribute : ActionFilterAttribute
    {
        public override void OnActionExecuted(ActionExecutedContext context) => throw new FormatException();
    }

    private sealed class ReturnOkOnExceptionAttribute : ExceptionFilterAttribute
    {
        public override void OnException(ExceptionContext context) => context.Result = new OkObjectResult("sorry");
    }
}
