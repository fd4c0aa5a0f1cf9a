using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

[Tier.Unit]
public sealed class UnreadAttributeTests
{
    private const string Locked = """{|RL0009:Locked("a")|}""";
    private const string Idempotent = "{|RL0009:Idempotent|}";
    private const string TakeLock = "acquire the lock in the method with locks.Mutex(name).RunAsync(…)";
    private const string Handle = "public Task Handle(Pay request, CancellationToken ct) => Task.CompletedTask;";
    private const string Route = """Microsoft.AspNetCore.Components.Route("/pay")""";
    private const string Component = "Microsoft.AspNetCore.Components.ComponentBase";
    private const string Mode = "class Server : Microsoft.AspNetCore.Components.RenderModeAttribute { public override Microsoft.AspNetCore.Components.IComponentRenderMode Mode => null; }";
    private const string FastEndpoints = "namespace FastEndpoints { public abstract class BaseEndpoint; }";

    public static TheoryData<string, AttributePlaces, string> Places => new()
    {
        { $"record Pay : IRequest; [{Locked}] class Handler : IRequestHandler<Pay> {{ {Handle} }}", AttributePlaces.Services, "on a handler; put it on the request" },
        { $"record Pay : IRequest; class Handler : IRequestHandler<Pay> {{ [{Locked}] {Handle} }}", AttributePlaces.Services, "on a handler; put it on the request" },
        { $"[{Locked}] record Mail : IJob; interface IJob;", AttributePlaces.Messages, "IMessageLocks" },
        { $"[{Idempotent}] record Pay : IRequest;", AttributePlaces.MediatRRequests, "put it on the endpoint that sends it" },
        { $"[{Idempotent}] record Pay(int Id);", AttributePlaces.Messages, "put it on the endpoint that sends it" },
        { $"[{Locked}] public record Pay(int Id);", AttributePlaces.Messages, "run the message through IMessageLocks in its pipeline, and declare [assembly:" },
        { $"[{Locked}] public class Pay {{ public int Id {{ get; set; }} }}", AttributePlaces.Messages, "IMessageLocks" },
        { $"[{Locked}] class Pay : ILockedMessage {{ public LockName LockName => Name(); LockName Name() => default; }}", AttributePlaces.Messages, "IMessageLocks" },
        { $"[{Locked}] public class Orders {{ public void Pay() {{ }} }}", AttributePlaces.Services, TakeLock },
        { $"[{Locked}] public abstract class Job : Microsoft.Extensions.Hosting.BackgroundService;", AttributePlaces.Services, TakeLock },
        { $"public class Orders {{ [{Locked}] public void Pay() {{ }} }}", AttributePlaces.Services, TakeLock },
        { $"public class Orders {{ [{Idempotent}] public void Pay() {{ }} }}", AttributePlaces.Services, "only endpoints can be idempotent" },
        { $"public interface IOrders {{ [{Locked}] void Pay(); }}", AttributePlaces.Services, TakeLock },
        { $"class Chat : Microsoft.AspNetCore.SignalR.Hub {{ [{Locked}] public void Send() {{ }} }}", AttributePlaces.Services, $"on a method of a hub; {TakeLock}" },
        { $"public class Orders : ControllerBase {{ [{Locked}, HttpPost] private void Pay() {{ }} }}", AttributePlaces.Services, "put it on the action" },
        { $"class Edit : Microsoft.AspNetCore.Mvc.RazorPages.PageModel {{ [{Idempotent}] public void OnPost() {{ }} }}", AttributePlaces.Services, "put it on the class of the page" },
        { $"[{Route}, {Locked}, Server] class Pay : {Component}; {Mode}", AttributePlaces.Services, "component; acquire the lock in the event handler" },
        { $"[{Locked}] class Pay : {Component};", AttributePlaces.Services, "on a component that is not a page" },
        { $"[{Route}] class Pay : {Component} {{ [{Locked}] void Click() {{ }} Action OnClick => Click; }}", AttributePlaces.Services, "on a method of a component" },
        { $"class Pay : FastEndpoints.BaseEndpoint {{ [{Locked}] public void HandleAsync() {{ }} }} {FastEndpoints}", AttributePlaces.Services, "put it on the class of the endpoint" },
    };

    [Theory]
    [MemberData(nameof(Places))]
    public async Task The_message_says_what_to_do_and_only_the_declaration_of_the_place_ends_it(string source, AttributePlaces place, string advice)
    {
        var message = (await Verify.FoundAsync($"[assembly: ReadsLockAttributes(~AttributePlaces.{place})] {source}")).ShouldHaveSingleItem();

        message.ShouldContain(advice);
        message.ShouldEndWith($"declare [assembly: ReadsLockAttributes(AttributePlaces.{place})]");
        await Verify.FoundAsync($"[assembly: ReadsLockAttributes(AttributePlaces.{place})] {MarkedCode.Read(source).Text}");
    }

    [Theory]
    [InlineData("Messages")]
    [InlineData("Services")]
    public Task A_type_that_may_also_be_a_message_accepts_either_declaration(string place) => Verify.FoundAsync(
        $$"""
        [assembly: ReadsLockAttributes(AttributePlaces.{{place}})]
        [Locked("a")] class Pay { public int Id { get; set; } public void Validate() { } }
        [Locked("a")] record Paid : INotification;
        """);

    [Theory]
    [InlineData("Pay.razor", Locked)]
    [InlineData("Pay.proto", """Locked("a")""")]
    public Task Of_generated_code_only_that_of_a_razor_file_is_read(string file, string attribute) => Verify.FoundAsync(
        $$"""
        // <auto-generated/>
        #line 1 "{{file}}"
        [{{Route}}] class Pay : {{Component}} { [{{attribute}}] void Click() { } }
        """);

    [Fact]
    public Task A_static_page_of_Blazor_and_its_base_class_are_endpoints() =>
        Verify.FoundAsync($"""[Locked("a")] class _Imports; [Locked("a")] class Page : {Component}; [{Route}, Idempotent] class Pay : Page;""");

    [Fact]
    public async Task A_notification_is_reported() =>
        (await Verify.FoundAsync($"[{Locked}] record Paid : INotification;")).ShouldHaveSingleItem().ShouldBe(
            "Nothing reads [Locked] on a notification; let its handlers send a request with the lock; "
            + "if your own code reads it, declare [assembly: ReadsLockAttributes(AttributePlaces.Services)]");

    [Fact]
    public Task A_function_that_is_only_called_is_reported() => Verify.FoundInProgramAsync(
        $$"""
        var pay = [{{Locked}}] () => 1;
        Console.WriteLine(pay() + pay.Invoke() + Refund() + Orders.Cancel() + nameof(Orders.Cancel));
        Func<int> other = Others.Cancel;

        [{{Locked}}] static int Refund() => 1;

        public static class Orders { [{{Locked}}] public static int Cancel() => 1; }
        public static class Others { public static int Cancel() => 1; }
        """);

    [Fact]
    public Task What_MVC_does_not_take_for_an_action_is_reported() => Verify.FoundAsync(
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
    public Task A_minimal_API_does_not_read_the_class_of_its_handlers() => Verify.FoundAsync(
        $$"""[{{Locked}}] static class Orders { static void Map(WebApplication app) => app.MapPost("/", Pay); static void Pay() { } }""");

    [Fact]
    public Task A_reader_of_one_attribute_does_not_read_the_other() => Verify.FoundAsync(
        $$"""[Locked("a"), {{Idempotent}}] record Pay { static object Type = typeof(LockedAttribute); }""");

    [Fact]
    public Task Creating_an_attribute_or_using_message_locks_reads_no_method() => Verify.FoundAsync(
        """class Orders(IMessageLocks locks) { object _locked = new LockedAttribute("a"); [{|RL0009:RedisLocking.LockedAttribute("a")|}] void Pay() { } }""");

    [Theory]
    [InlineData(LibraryForm.Source)]
    [InlineData(LibraryForm.ReferenceAssembly)]
    [InlineData(LibraryForm.Package)]
    public Task A_library_that_only_applies_the_attribute_is_no_reader(LibraryForm form) => Verify.FoundAsync(
        $"[{Locked}] record Refund;", change: project => project.WithLibrary(form, """[Locked("a")] public record Pay : MediatR.IRequest;"""));
}
