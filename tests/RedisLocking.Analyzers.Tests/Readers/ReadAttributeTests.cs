using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

/// <summary>Verifies that RL0009 isn't reported for an attribute that some code might read.</summary>
[Tier.System, CpuIntensive]
public sealed class ReadAttributeTests
{
    private const string HostSetup =
        "var builder = WebApplication.CreateBuilder(); builder.AddRedisLocks(); var app = builder.Build();";

    [Theory]
    [InlineData("""app.MapPost("/", [Locked("a"), Idempotent] () => 1);""")]
    [InlineData("""var pay = [Locked("a")] () => 1; pay(); app.MapPost("/", pay);""")]
    [InlineData("""Delegate[] all = [([Locked("a")] () => 1)];""")]
    [InlineData("""app.MapPost("/", Pay); [Locked("a")] int Pay() => 1;""")]
    [InlineData("""app.MapPost("/", Orders.Pay); class Orders { [Locked("a")] public static int Pay() => 1; }""")]
    [InlineData("""app.MapPost("/", new Orders<int>().Pay<int>); class Orders<T> { [Locked("a")] public int Pay<TOther>() => 1; }""")]
    [InlineData("""app.MapPost("/", "text".Pay); static class Orders { [Locked("a")] public static int Pay(this string text) => 1; }""")]
    [InlineData("""
        app.MapPost("/", Orders.Pay);
        partial class Orders { public static partial int Pay(); [Locked("a")] public static partial int Pay() => 1; }
        """)]
    [InlineData("""
        app.MapPost("/", Orders.Pay);
        partial class Orders { [Locked("a")] public static partial int Pay(); public static partial int Pay() => 1; }
        """)]
    [InlineData("""
        app.MapPost("/", ((IOrders)new Orders()).Pay); interface IOrders { int Pay(); }
        class Orders : IOrders { [Locked("a")] int IOrders.Pay() => 1; }
        """)]
    [InlineData("""
        app.MapPost("/", ((IOrders)new Orders()).Pay); interface IOrders { int Pay(); }
        class Base { [Locked("a")] public int Pay() => 1; } class Orders : Base, IOrders;
        """)]
    [InlineData("""
        app.MapPost("/", new Orders().Pay); class Base { [Locked("a")] public virtual int Pay() => 1; }
        class Orders : Base { public override int Pay() => 2; }
        """)]
    [InlineData("""class Orders { public Delegate Handler => Pay; [Locked("a")] static int Pay() => 1; }""")]
    [InlineData("""
        class Orders : ControllerBase { public static void Map(WebApplication app) => app.MapPost("/", Pay);
        [Locked("a")] static int Pay() => 1; }
        """)]
    [InlineData("""app.MapPost("/", typeof(Orders).GetMethod("Pay")!.CreateDelegate<Action>()); class Orders { [Locked("a")] public static void Pay() { } }""")]
    public Task Attribute_on_a_possible_handler_function_is_not_reported(string source) => Verify.ProgramDiagnosticsAsync(HostSetup + source);

    [Fact]
    public Task Attribute_on_a_method_that_generated_code_maps_is_not_reported() => Verify.ProgramDiagnosticsAsync(
        HostSetup + """class Orders { [Locked("a")] public static int Pay() => 1; }""",
        project => project.AddDocument("Routes.g.cs", """class Routes { void Map(WebApplication app) => app.MapPost("/", Orders.Pay); }""").Project);

    [Theory]
    [InlineData("""[Locked("a")] public class Orders : Controller { [Idempotent] public void Pay() { } }""")]
    [InlineData("""[Locked("a")] public class OrdersController { [Idempotent] public void Pay() { } }""")]
    [InlineData("""[Locked("a"), Controller] public class Orders { [Idempotent] public void Pay() { } }""")]
    [InlineData("""[ApiController] public class Base; [Locked("a")] public class Orders : Base { [Idempotent] public void Pay() { } }""")]
    [InlineData("""
        [Locked("a")] public abstract class Base<T> { [Idempotent] public abstract void Pay(); }
        public class OrdersController : Base<int> { public override void Pay() { } }
        """)]
    [InlineData("""[Locked("a"), Idempotent] public class Edit : Microsoft.AspNetCore.Mvc.RazorPages.PageModel;""")]
    [InlineData("""[Locked("a"), Microsoft.AspNetCore.Mvc.RazorPages.Infrastructure.PageModel] public class Edit { public void OnPost() { } }""")]
    [InlineData("""[Locked("a"), Microsoft.AspNetCore.Components.Route("/edit")] public class Edit : Microsoft.AspNetCore.Components.ComponentBase;""")]
    [InlineData("""[Locked("a")] public class Chat : Microsoft.AspNetCore.SignalR.Hub<IDisposable>;""")]
    [InlineData("""[Locked("a")] public class Pay : FastEndpoints.BaseEndpoint; namespace FastEndpoints { public abstract class BaseEndpoint; }""")]
    [InlineData("""
        [Grpc.Core.BindServiceMethod] public abstract class OrdersBase { public virtual void Pay() { } }
        [Locked("a")] public class Orders : OrdersBase { [Locked("b")] public override void Pay() { } }
        namespace Grpc.Core { public class BindServiceMethodAttribute : Attribute; }
        """)]
    [InlineData("""
        [Locked("a")] public static class Orders { [WolverinePost, Idempotent] public static void Pay() { } }
        class WolverinePostAttribute : Attribute;
        """)]
    [InlineData("""app.MapPost("/", () => 1).WithLockAttributesOf(typeof(Pay)); [Idempotent] class Base; [Locked("a")] class Pay : Base;""")]
    [InlineData("""void Map<T>() => app.MapPost("/", () => 1).WithLockAttributesOf(typeof(T)); [Locked("a")] class Pay;""")]
    [InlineData("""app.MapPost("/", () => 1).WithLockAttributesOf(typeof(Pay<>)); [Locked("a")] class Pay<T>;""")]
    [InlineData("""void Map(Type type) => app.MapPost("/", () => 1).WithLockAttributesOf(type); [Idempotent] record Pay : IRequest;""")]
    [InlineData("""app.MapPost("/", () => 1).WithMetadata(typeof(Pay).GetCustomAttributes(true)); [Idempotent] record Pay : IRequest;""")]
    public Task Attribute_on_an_endpoint_class_is_not_reported(string source) => Verify.ProgramDiagnosticsAsync(HostSetup + source);

    [Theory]
    [InlineData("""[Locked("a")] record Pay : IRequest<int>; [Locked("a")] record struct Watch : IStreamRequest<int>;""")]
    [InlineData("""[Locked("a")] record Base; record Middle : Base; class Outer { record Pay : Middle, IRequest; }""")]
    public Task Attribute_on_a_MediatR_request_is_not_reported(string source) => Verify.ProgramDiagnosticsAsync(HostSetup + source);

    [Theory]
    [InlineData("""public static class Orders { [Locked("a")] public static void Pay() { } }""")]
    [InlineData("""public class Orders { [Locked("a")] public Task<IResult> Pay() => null!; [Locked("a")] public void Refund([FromBody] string id) { } }""")]
    [InlineData("""[Locked("a")] public abstract class Base { [Idempotent] public void Pay() { } }""")]
    [InlineData("""[Locked("a")] public class PayEndpoint { [Idempotent] public void Handle() { } }""")]
    [InlineData("""[assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Web")] class Orders { [Locked("a")] internal static void Pay() { } }""")]
    public Task Attribute_on_a_member_that_another_project_might_map_or_extend_is_not_reported(string source) => Verify.DiagnosticsAsync(source);

    [Theory]
    [InlineData("""class Orders { [Locked("a")] void Pay() { } object? Read(Endpoint endpoint) => endpoint.Metadata.GetMetadata<LockedAttribute>(); }""")]
    [InlineData("""class Orders { [Idempotent] void Pay() { } bool Read(object attribute) => attribute is RedisLocking.IdempotentAttribute; }""")]
    [InlineData("""[Locked("a")] record Pay; class Filter(IMessageLocks locks);""")]
    [InlineData("""class Orders { [Locked] void Pay() { } class LockedAttribute : Attribute; }""")]
    public Task Attribute_that_the_project_reads_or_defines_is_not_reported(string source) => Verify.DiagnosticsAsync(source);

    [Theory]
    [InlineData(LibraryForm.Source, "public class Filter(ILockProvider locks);")]
    [InlineData(LibraryForm.ReferenceAssembly, "public class Filter(ILockProvider locks);")]
    [InlineData(LibraryForm.ReferenceAssembly, "public class Filter(IMessageLocks locks);")]
    [InlineData(LibraryForm.ReferenceAssembly, "[assembly: ReadsLockAttributes(AttributePlaces.Messages)]")]
    [InlineData(LibraryForm.Package, "class Filter { object Find(System.IServiceProvider services) => services.GetService<ILockProvider>(); }")]
    public Task Attribute_that_a_library_might_read_is_not_reported(LibraryForm form, string library) =>
        Verify.DiagnosticsAsync("""[Locked("a")] record Pay;""", change: project => project.WithLibrary(form, library));
}
