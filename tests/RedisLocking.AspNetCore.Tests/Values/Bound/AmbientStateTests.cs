using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>A result sees the <c>AsyncLocal</c> values of its filters and handler, even if a second lock is acquired after model binding.</summary>
[Tier.Unit]
public sealed class AmbientStateTests
{
    private static readonly AsyncLocal<string> FilterState = new();
    private static readonly AsyncLocal<string> HandlerState = new();

    [Theory]
    [InlineData("minimal", "ann", "-handler", 1)]
    [InlineData("minimal", "Ann", "-handler", 2)]
    [InlineData("action", "ann", "filter-handler", 1)]
    [InlineData("action", "Ann", "filter-handler", 2)]
    [InlineData("action", " Ann", "filter-handler", 3)]
    public async Task A_lazy_result_sees_the_ambient_state_of_the_handler(string path, string name, string expected, int acquisitions)
    {
        await using var app = await TestApp.StartAsync(
            app =>
            {
                app.MapControllers();
                app.MapPost("minimal", [Locked("{body:name}")] (LowerCaseModel user) => SetStateAndQuery());
            },
            services: services => OneController.Add<TenantController>(services));
        app.Locks.AcquiresAsynchronously = true;

        var response = await app.Http.PostJsonAsync(path, $$"""{"name":"{{name}}"}""").ReadTextAsync();

        response.ShouldBe($"[\"{expected}\"]");
        app.Locks.Attempts.Count.ShouldBe(acquisitions);
    }

    [Fact]
    public async Task A_lazy_result_of_an_idempotent_action_sees_the_ambient_state_of_the_action()
    {
        await using var app = await IdempotentApp.StartAsync(app => app.MapControllers(), services: services => OneController.Add<PaymentController>(services));

        var response = await app.Http.PostAsync("pay", ["key"]).ReadTextAsync();

        response.ShouldBe("""["-handler"]""");
    }

    private static IEnumerable<string> SetStateAndQuery()
    {
        HandlerState.Value = "handler";
        return Enumerable.Range(0, 1).Select(_ => $"{FilterState.Value}-{HandlerState.Value}");
    }

    public sealed class PaymentController : ControllerBase
    {
        [HttpPost("pay"), Idempotent]
        public IActionResult Pay() => Ok(SetStateAndQuery());
    }

    public sealed class TenantController : Controller
    {
        [HttpPost("action"), Locked("{body:name}")]
        public IActionResult Query([FromBody] LowerCaseModel user) => Ok(SetStateAndQuery());

        public override void OnActionExecuting(ActionExecutingContext context)
        {
            FilterState.Value = "filter";
            var user = (LowerCaseModel)context.ActionArguments["user"]!;
            user.Name = user.Name!.Trim();
        }
    }
}
