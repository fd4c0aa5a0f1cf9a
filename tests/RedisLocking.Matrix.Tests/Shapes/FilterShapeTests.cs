using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.Filters;
using RedisLocking.Matrix.Tests.Handlers;

namespace RedisLocking.Matrix.Tests.Shapes;

[Tier.Unit]
public sealed class FilterShapeTests
{
    private static readonly AsyncLocal<string?> Scope = new();

    // The binder converts a name to lowercase and the filters trim it, so a request acquires a lock before the filters, after them, or both.
    private static readonly string[] Names = ["ada", "Ada", "+ada", "+Ada"];

    [Theory]
    [InlineData("sync", "filter, action")]
    [InlineData("async", "none")]
    [InlineData("sync-around-async", "filter")]
    [InlineData("async-around-sync", "none")]
    public async Task Lazy_result_sees_the_same_ambient_values_as_without_the_library(string path, string expected)
    {
        foreach (var usesLocking in (bool[])[false, true])
        {
            await using var app = await ShapeApplication.StartAsync<ScopeController>(usesLocking);
            foreach (var name in Names)
                (await app.PostAsync($"{path}?name={name}")).ShouldBe($"200 [\"{expected}\"]", $"{name}, locking: {usesLocking}");

            app.Locks.Acquired.Count(name => name == "ada").ShouldBe(usesLocking ? Names.Length : 0);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Exception_filter_sees_the_ambient_values_of_an_action_with_a_list_parameter(bool usesLocking)
    {
        await using var app = await ShapeApplication.StartAsync<ScopeController>(usesLocking);

        (await app.PostAsync("throw?ids=7&ids=8")).ShouldBe("200 action");
    }

    private static void TrimName(ActionExecutingContext context) => context.ActionArguments["name"] = ((string)context.ActionArguments["name"]!).Trim();

    private static IEnumerable<string> Query()
    {
        Scope.Value += ", action";
        return Enumerable.Range(0, 1).Select(_ => Scope.Value ?? "none");
    }

    [Locked("{name}")]
    public sealed class ScopeController : ControllerBase
    {
        [HttpPost("sync"), SyncScope]
        public IActionResult InSyncFilter([ModelBinder<LoweringBinder>] string name) => Ok(Query());

        [HttpPost("async"), AsyncScope]
        public IActionResult InAsyncFilter([ModelBinder<LoweringBinder>] string name) => Ok(Query());

        [HttpPost("sync-around-async"), SyncScope(Order = -1), AsyncScope]
        public IActionResult InOuterSyncFilter([ModelBinder<LoweringBinder>] string name) => Ok(Query());

        [HttpPost("async-around-sync"), AsyncScope, SyncScope(Order = 1)]
        public IActionResult InOuterAsyncFilter([ModelBinder<LoweringBinder>] string name) => Ok(Query());

        [HttpPost("throw"), Locked("{ids}", Replaces = true), ReportScope]
        public IActionResult Fail(int[] ids)
        {
            Scope.Value = "action";
            throw new InvalidOperationException($"{Request.Path} failed.");
        }
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class SyncScopeAttribute : Attribute, IActionFilter, IOrderedFilter
    {
        public int Order { get; set; }

        public void OnActionExecuting(ActionExecutingContext context)
        {
            TrimName(context);
            Scope.Value = "filter";
        }

        public void OnActionExecuted(ActionExecutedContext context)
        {
            // The result still needs the value.
        }
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class AsyncScopeAttribute : Attribute, IAsyncActionFilter
    {
        public async Task OnActionExecutionAsync(ActionExecutingContext context, ActionExecutionDelegate next)
        {
            TrimName(context);
            Scope.Value = "all tenants";
            await next();
            Scope.Value = null;
        }
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class ReportScopeAttribute : Attribute, IExceptionFilter
    {
        public void OnException(ExceptionContext context) => context.Result = new ContentResult { Content = Scope.Value };
    }
}
