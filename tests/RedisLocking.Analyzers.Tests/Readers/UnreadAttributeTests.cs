using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

[Tier.System, CpuIntensive]
public sealed class UnreadAttributeTests
{
    private const string Locked = """{|RL0009:Locked("a")|}""";
    private const string Idempotent = "{|RL0009:Idempotent|}";
    private const string AcquireLock = "acquire the lock in the method with locks.Mutex(name).RunAsync(…)";
    private const string Handle = "public Task Handle(Pay request, CancellationToken ct) => Task.CompletedTask;";
    private const string Route = """Microsoft.AspNetCore.Components.Route("/pay")""";
    private const string Component = "Microsoft.AspNetCore.Components.ComponentBase";
    private const string Mode = "class Server : Microsoft.AspNetCore.Components.RenderModeAttribute "
        + "{ public override Microsoft.AspNetCore.Components.IComponentRenderMode Mode => null; }";
    private const string FastEndpoints = "namespace FastEndpoints { public abstract class BaseEndpoint; }";

    public static TheoryData<string, AttributePlaces, string> Places => new()
    {
        {
            $"record Pay : IRequest; [{Locked}] class Handler : IRequestHandler<Pay> {{ {Handle} }}",
            AttributePlaces.Services,
            "on a handler; apply it to the request"
        },
        {
            $"record Pay : IRequest; class Handler : IRequestHandler<Pay> {{ [{Locked}] {Handle} }}",
            AttributePlaces.Services,
            "on a handler; apply it to the request"
        },
        { $"[{Locked}] record Mail : IJob; interface IJob;", AttributePlaces.Messages, "IMessageLocks" },
        { $"[{Idempotent}] record Pay : IRequest;", AttributePlaces.MediatRRequests, "apply it to the endpoint that sends it" },
        { $"[{Idempotent}] record Pay(int Id);", AttributePlaces.Messages, "apply it to the endpoint that sends it" },
        { $"[{Locked}] public record Pay(int Id);", AttributePlaces.Messages, "run the message through IMessageLocks in its pipeline, and declare [assembly:" },
        { $"[{Locked}] public class Pay {{ public int Id {{ get; set; }} }}", AttributePlaces.Messages, "IMessageLocks" },
        {
            $"[{Locked}] class Pay : ILockedMessage {{ public LockName LockName => Name(); LockName Name() => default; }}",
            AttributePlaces.Messages,
            "IMessageLocks"
        },
        { $"[{Locked}] public class Orders {{ public void Pay() {{ }} }}", AttributePlaces.Services, AcquireLock },
        { $"[{Locked}] public abstract class Job : Microsoft.Extensions.Hosting.BackgroundService;", AttributePlaces.Services, AcquireLock },
        { $"public class Orders {{ [{Locked}] public void Pay() {{ }} }}", AttributePlaces.Services, AcquireLock },
        { $"public class Orders {{ [{Idempotent}] public void Pay() {{ }} }}", AttributePlaces.Services, "only endpoints can be idempotent" },
        { $"public interface IOrders {{ [{Locked}] void Pay(); }}", AttributePlaces.Services, AcquireLock },
        {
            $"class Chat : Microsoft.AspNetCore.SignalR.Hub {{ [{Locked}] public void Send() {{ }} }}",
            AttributePlaces.Services,
            $"on a hub method; {AcquireLock}"
        },
        { $"public class Orders : ControllerBase {{ [{Locked}, HttpPost] private void Pay() {{ }} }}", AttributePlaces.Services, "apply it to the action" },
        {
            $"class Edit : Microsoft.AspNetCore.Mvc.RazorPages.PageModel {{ [{Idempotent}] public void OnPost() {{ }} }}",
            AttributePlaces.Services,
            "apply it to the page class"
        },
        { $"[{Route}, {Locked}, Server] class Pay : {Component}; {Mode}", AttributePlaces.Services, "component; acquire the lock in the event handler" },
        { $"[{Locked}] class Pay : {Component};", AttributePlaces.Services, "on a component that is not a page" },
        {
            $"[{Route}] class Pay : {Component} {{ [{Locked}] void Click() {{ }} Action OnClick => Click; }}",
            AttributePlaces.Services,
            "on a component method"
        },
        {
            $"class Pay : FastEndpoints.BaseEndpoint {{ [{Locked}] public void HandleAsync() {{ }} }} {FastEndpoints}",
            AttributePlaces.Services,
            "apply it to the endpoint class"
        },
    };

    [Theory]
    [MemberData(nameof(Places))]
    public async Task RL0009_gives_advice_and_is_suppressed_only_by_the_matching_ReadsLockAttributes_value(string source, AttributePlaces place, string advice)
    {
        var message = (await Verify.DiagnosticsAsync($"[assembly: ReadsLockAttributes(~AttributePlaces.{place})] {source}")).ShouldHaveSingleItem();

        message.ShouldContain(advice);
        message.ShouldEndWith($"declare [assembly: ReadsLockAttributes(AttributePlaces.{place})]");
        await Verify.DiagnosticsAsync($"[assembly: ReadsLockAttributes(AttributePlaces.{place})] {MarkedCode.Read(source).Text}");
    }

    [Theory]
    [InlineData("Messages")]
    [InlineData("Services")]
    public Task Type_that_might_be_a_service_or_a_message_accepts_either_ReadsLockAttributes_value(string place) => Verify.DiagnosticsAsync(
        $$"""
        [assembly: ReadsLockAttributes(AttributePlaces.{{place}})]
        [Locked("a")] class Pay { public int Id { get; set; } public void Validate() { } }
        [Locked("a")] record Paid : INotification;
        """);

    [Theory]
    [InlineData("Pay.razor", Locked)]
    [InlineData("Pay.proto", """Locked("a")""")]
    public Task Generated_code_is_analyzed_only_if_it_comes_from_a_razor_file(string file, string attribute) => Verify.DiagnosticsAsync(
        $$"""
        // <auto-generated/>
        #line 1 "{{file}}"
        [{{Route}}] class Pay : {{Component}} { [{{attribute}}] void Click() { } }
        """);

    [Fact]
    public Task Attribute_on_a_static_Blazor_page_or_its_base_class_is_not_reported() =>
        Verify.DiagnosticsAsync($"""[Locked("a")] class _Imports; [Locked("a")] class Page : {Component}; [{Route}, Idempotent] class Pay : Page;""");

    [Fact]
    public async Task Locked_notification_is_reported() =>
        (await Verify.DiagnosticsAsync($"[{Locked}] record Paid : INotification;")).ShouldHaveSingleItem().ShouldBe(
            "[Locked] has no effect on a notification; send a locked request from its handlers; "
            + "if your own code reads it, declare [assembly: ReadsLockAttributes(AttributePlaces.Services)]");

    [Fact]
    public Task Locked_function_that_is_only_called_directly_is_reported() => Verify.ProgramDiagnosticsAsync(
        $$"""
        var pay = [{{Locked}}] () => 1;
        Console.WriteLine(pay() + pay.Invoke() + Refund() + Orders.Cancel() + nameof(Orders.Cancel));
        Func<int> other = Others.Cancel;

        [{{Locked}}] static int Refund() => 1;

        public static class Orders { [{{Locked}}] public static int Cancel() => 1; }
        public static class Others { public static int Cancel() => 1; }
        """);

    [Fact]
    public Task Locked_controller_method_that_is_not_an_action_is_reported() => Verify.DiagnosticsAsync(
        $$"""
        public class Base : ControllerBase { [NonAction] public virtual void Help() { } }
        public class Orders : Base
        {
            [{{Locked}}] public override void Help() { }
            [{{Locked}}] public void Generic<T>() { }
            [{{Locked}}] protected void Hidden() { }
        }
        """);

    [Fact]
    public Task Attribute_on_the_class_of_minimal_API_handlers_is_reported() => Verify.DiagnosticsAsync(
        $$"""[{{Locked}}] static class Orders { static void Map(WebApplication app) => app.MapPost("/", Pay); static void Pay() { } }""");

    [Fact]
    public Task Reading_Locked_does_not_suppress_RL0009_for_Idempotent() => Verify.DiagnosticsAsync(
        $$"""[Locked("a"), {{Idempotent}}] record Pay { static object Type = typeof(LockedAttribute); }""");

    [Fact]
    public Task Creating_an_attribute_or_using_IMessageLocks_does_not_suppress_RL0009_on_a_method() => Verify.DiagnosticsAsync(
        """class Orders(IMessageLocks locks) { object _locked = new LockedAttribute("a"); [{|RL0009:RedisLocking.LockedAttribute("a")|}] void Pay() { } }""");

    [Theory]
    [InlineData(LibraryForm.Source)]
    [InlineData(LibraryForm.ReferenceAssembly)]
    [InlineData(LibraryForm.Package)]
    public Task Library_that_only_applies_the_attribute_does_not_suppress_RL0009(LibraryForm form) => Verify.DiagnosticsAsync(
        $"[{Locked}] record Refund;", change: project => project.WithLibrary(form, """[Locked("a")] public record Pay : MediatR.IRequest;"""));
}
