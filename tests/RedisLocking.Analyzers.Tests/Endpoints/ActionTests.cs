using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Endpoints;

[Tier.System, CpuIntensive]
public sealed class ActionTests
{
    [Theory]
    [InlineData("""[HttpPost("cancel")] [Locked({|RL0002:"order:{route:order}"|})] public string Cancel() => "";""")]
    [InlineData("""[HttpPost("cancel/{line}")] [Locked({|RL0002:"order:{order}"|})] public string Cancel(string line) => "";""")]
    [InlineData("""[HttpPost, Route("cancel")] [Locked({|RL0002:"order:{rout:id}"|})] public string Cancel() => "";""")]
    [InlineData("""[AcceptVerbs("POST", Route = "x/{line}")] [Locked("a:{line}", {|RL0002:"order:{route:lines}"|})] public string Cancel() => "";""")]
    [InlineData("""[HttpPost] [Locked({|RL0002:"order:{body:custmer}"|})] public string Cancel([FromBody] Order order) => "";""")]
    public Task Action_placeholder_without_a_source_is_reported(string action) => Verify.DiagnosticsAsync(CreateController(action));

    [Theory]
    [InlineData("""[HttpPost("cancel")] [Locked("order:{id}/{route:ID}/{controller}/{action}/{route:area}")] public string Cancel() => "";""")]
    [InlineData("""[HttpPost("{line:int}")] [Locked("order:{id}/{line}")] public string Cancel() => "";""")]
    [InlineData("""[HttpPost] [Locked("order:{line}")] public string Cancel(string line) => "";""")]
    [InlineData("""[HttpPost] [Locked("order:{route:tenant}")] public string Cancel(string tenant) => "";""")]
    [InlineData("""[HttpPost] [Locked("order:{line}")] public string Cancel(Order order) => "";""")]
    [InlineData("""[HttpPost] [Locked("order:{line}")] public string Cancel() => Request.Query["line"]!;""")]
    [InlineData("""
        [HttpPost] [Locked("order:{body:customer}/{query:x}/{header:y}/{claim:sub}/{form:z}")]
        public string Cancel([FromBody] Order order) => "";
        """)]
    [InlineData("""[HttpPost] [{|RL0009:Locked("order:{line}")|}] public static string Cancel() => "";""")]
    [InlineData("""[NonAction] [{|RL0009:Locked("order:{line}")|}] public string Cancel() => "";""")]
    public Task Action_placeholder_that_a_request_might_fill_is_not_reported(string action) => Verify.DiagnosticsAsync(CreateController(action));

    [Fact]
    public Task Placeholders_are_not_reported_if_the_route_of_the_action_is_unknown() => Verify.DiagnosticsAsync(
        """
        public sealed class ByConvention : ControllerBase
        {
            [HttpPost] [Locked("order:{route:id}/{id}")] public string Cancel() => "";
        }

        public sealed class TenantRoute : Attribute, Microsoft.AspNetCore.Mvc.Routing.IRouteTemplateProvider
        {
            public string Template => "{tenant}/orders";
            public int? Order => 0;
            public string Name => "";
        }

        [TenantRoute]
        public sealed class WithCustomRoute : ControllerBase
        {
            [HttpPost("cancel")] [Locked("order:{route:tenant}/{tenant}")] public string Cancel() => "";
        }

        [Route("orders")]
        public abstract class Base : ControllerBase
        {
            [HttpPost("cancel")] [Locked("order:{route:tenant}/{tenant}")] public string Cancel() => "";
        }

        [Route("orders")]
        public sealed class WithProperties : ControllerBase
        {
            [BindProperty(SupportsGet = true)] public string Tenant { get; set; } = "";

            [HttpPost] [Locked("order:{tenant}")] public string Cancel() => Tenant;
        }
        """);

    [Fact]
    public Task Controller_lock_is_not_checked_for_an_action_that_Methods_excludes() => Verify.DiagnosticsAsync(
        """
        [Route("orders")]
        [Locked("order:{id}", Methods = ["put", "DELETE"])]
        public class OrdersController : ControllerBase
        {
            [HttpGet] public string List() => "";
            [AcceptVerbs("POST", "PATCH")] public string Create() => "";
            [HttpPost("all"), HttpPut("all")] public string {|RL0002:ReplaceAll|}() => "";
            [AcceptVerbs("DELETE")] public string {|RL0002:DeleteAll|}() => "";
            [Route("any")] public string {|RL0002:Any|}() => "";
        }
        """);

    [Fact]
    public Task Controller_lock_is_checked_for_each_action_that_does_not_override_it() => Verify.DiagnosticsAsync(
        """
        [Route("orders")]
        [Locked("order:{route:id}")]
        public class OrdersController : ControllerBase
        {
            [HttpPost("{id}")] public string Pay(string id) => id;
            [HttpPost("all")] public string {|RL0002:PayAll|}() => "";
            [HttpPost("none"), DisableLocking] public string None() => "";
            [HttpPost("own"), Locked("orders")] public string Own() => "";
            [HttpGet("{id}")] public string {|RL0006:Get|}(string id) => id;
            [HttpGet("{id}/free"), DisableLocking] public string Free(string id) => id;
        }

        public sealed class Derived : OrdersController
        {
            [HttpGet("{id}/more")] public string {|RL0006:GetMore|}(string id) => id;
        }
        """);

    [Theory]
    [InlineData("""[HttpGet("x")] [Locked("order:{id}")] public string {|RL0006:Get|}() => "";""")]
    [InlineData("""[HttpGet("x")] [Locked("order:{id}", Methods = ["POST"])] public string Get() => "";""")]
    [InlineData("""[HttpGet("x")] public string Get() => "";""")]
    [InlineData("""[HttpPost("x")] [Locked("order:{id}")] public string Post() => "";""")]
    public Task GET_action_is_reported_only_if_it_acquires_a_lock(string action) => Verify.DiagnosticsAsync(CreateController(action));

    [Fact]
    public Task Code_fix_adds_DisableLocking_to_a_GET_action_of_a_locked_controller() => Verify.CodeFixAsync(
        """
        [Route("orders/{id}")]
        [Locked("order:{id}")]
        public sealed class OrdersController : ControllerBase
        {
            // All of it.
            [HttpGet]
            public string {|RL0006:Get|}(string id) => id;
        }
        """,
        """
        [Route("orders/{id}")]
        [Locked("order:{id}")]
        public sealed class OrdersController : ControllerBase
        {
            // All of it.
            [HttpGet]
            [DisableLocking]
            public string Get(string id) => id;
        }
        """);

    [Fact]
    public Task No_code_fix_is_offered_for_a_GET_action_with_an_explicit_lock() =>
        Verify.NoCodeFixAsync(CreateController("""[HttpGet("x")] [Locked("order:{id}")] public string {|RL0006:Get|}() => "";"""));

    private static string CreateController(string action) =>
        $$"""
        [Route("orders/{id}")]
        public sealed class OrdersController : ControllerBase
        {
            {{action}}
        }

        public sealed record Order(string Customer);
        """;
}
