using Microsoft.CodeAnalysis;

namespace RedisLocking.SetUp.Tests.Applications;

/// <summary>Verifies that RL0013 reports programs that behave incorrectly, and that its advice corrects them.</summary>
[Tier.System]
public sealed class BehaviorRegistrationTests
{
    private const string AddLocks = "builder.AddRedisLocks(); services.AddInMemoryLocking();";
    private const string AddMediatR = "services.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Handler>());";
    private const string BuildEarly = "early = services.BuildServiceProvider();";
    private const string TryAddOpen = "TryAddTransient(typeof(IPipelineBehavior<,>), typeof(Open<,>));";
    private const string Descriptor = "ServiceDescriptor.Transient<IPipelineBehavior<Pay, Unit>, Audit<Pay>>()";

    // The local function delays the loading of the project until it's called.
    private const string AddModule = "AddModule(); void AddModule() => Infrastructure.Add(services);";

    private const string Types = """
        [Locked("a")] public record Pay : IRequest;
        [Locked("a")] public record Bill : IRequest;
        [Locked("a")] public record Archive<T> : IRequest;
        public class Handler : IRequestHandler<Pay>, IRequestHandler<Bill>, IRequestHandler<Archive<int>>
        {
            public Task Handle(Pay request, CancellationToken ct) => Work.Run();
            public Task Handle(Bill request, CancellationToken ct) => Work.Run();
            public Task Handle(Archive<int> request, CancellationToken ct) => Work.Run();
        }
        public class Open<T, R> : IPipelineBehavior<T, R>
        {
            public Task<R> Handle(T request, RequestHandlerDelegate<R> next, CancellationToken ct) { Console.Write($"{GetType().Name} "); return next(ct); }
        }
        public class Audit<T> : Open<T, Unit>;
        public class BillAudit : Audit<Bill>;
        public class Decorator(IPipelineBehavior<Pay, Unit> inner) : IPipelineBehavior<IRequest, Unit>
        {
            public Task<Unit> Handle(IRequest request, RequestHandlerDelegate<Unit> next, CancellationToken ct) => inner.Handle((Pay)request, next, ct);
        }
        public static class Extensions
        {
            public static void Populate(this object container, System.Collections.Generic.IEnumerable<ServiceDescriptor> descriptors) { }
            public static void Decorate(this IServiceCollection services, Type definition)
            {
                foreach (var service in services.Where(service => service.ServiceType == definition.MakeGenericType(typeof(Pay), typeof(Unit))).ToList())
                {
                    services[services.IndexOf(service)] = ServiceDescriptor.Transient(service.ServiceType, provider =>
                        new Decorator((IPipelineBehavior<Pay, Unit>)ActivatorUtilities.CreateInstance(provider, service.ImplementationType)));
                }
            }
        }
        """;

    private const string CopiedServices = """
        new HostBuilder().AddRedisLocks().ConfigureServices(host => early = new ServiceCollection().Add(host).AddInMemoryLocking()
            .AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Handler>()).BuildServiceProvider()).Build();
        """;

    [Theory]
    [InlineData("Bill", AddLocks + AddMediatR + BuildEarly)]
    [InlineData("Archive<int>", CopiedServices)]
    public Task Early_provider_is_reported_and_AddLocking_locks_its_requests(string request, string setup)
    {
        var corrected = setup.Replace("<Handler>()", "<Handler>().AddLocking()", StringComparison.Ordinal);
        return ShouldReportAndCorrectAsync(CreateShop(setup, request), CreateShop(corrected, request), ApplicationRuns.RanOnce);
    }

    [Theory]
    [InlineData(
        AddLocks + "Add<Pay>(); void Add<T>() => services.TryAddTransient<IPipelineBehavior<T, Unit>, Audit<T>>();",
        AddLocks + "Add<Pay>(); void Add<T>() => services.TryAddEnumerable(ServiceDescriptor.Transient<IPipelineBehavior<T, Unit>, Audit<T>>());")]
    [InlineData(
        $"services.Add({Descriptor}); {AddLocks} services.Replace({Descriptor});",
        $"var previous = {Descriptor}; services.Add(previous); {AddLocks} services.Remove(previous); services.Add({Descriptor});")]
    [InlineData(
        $"services.Add({Descriptor}); {AddLocks} services.Decorate(typeof(IPipelineBehavior<,>));",
        $"services.Add({Descriptor}); services.Decorate(typeof(IPipelineBehavior<,>)); {AddLocks}")]
    public Task Call_that_finds_a_temporary_behavior_is_reported_and_the_advice_corrects_it(string setup, string corrected) =>
        ShouldReportAndCorrectAsync(CreateShop(AddMediatR + setup), CreateShop(AddMediatR + corrected), $"Audit`1 {ApplicationRuns.RanOnce}");

    [Theory]
    [InlineData(AddLocks + "new object().Populate(services);", 1)]
    [InlineData("services.AddRedisLocks();" + BuildEarly, 1)]
    [InlineData($"new HostBuilder().ConfigureServices(host => {{ host.AddRedisLocks(); host.{TryAddOpen} }});", 1)]
    [InlineData($"services.AddRedisLocks(); services.{TryAddOpen}", 0)]
    [InlineData("new ServiceCollection().AddRedisLocks().RemoveAll(typeof(IPipelineBehavior<,>));", 1)]
    [InlineData("new ServiceCollection().RemoveAll(typeof(IPipelineBehavior<,>)).AddRedisLocks();", 0)]
    [InlineData(BuildEarly + AddLocks, 0)]
    [InlineData("new ServiceCollection().AddRedisLocks().BuildServiceProvider();", 0)]
    [InlineData("services.AddMediatR(cfg => cfg.AddOpenBehavior(typeof(Open<,>)));" + AddLocks + BuildEarly, 0)]
    [InlineData(AddLocks + "services.TryAddTransient<IPipelineBehavior<Bill, Unit>, BillAudit>();", 0)]
    [InlineData(AddLocks + "services.TryAddTransient<IPipelineBehavior<string, Unit>, Audit<string>>();", 0)]
    [InlineData(AddLocks + "services.AddTransient<IPipelineBehavior<Pay, Unit>, Audit<Pay>>().TryAddTransient<Handler>();", 0)]
    public async Task RL0013_is_reported_only_if_the_call_conflicts_with_AddRedisLocks(string setup, int expectedCount) =>
        (await CreateShop(AddMediatR + setup).GetWarningsAsync()).ShouldBe(Enumerable.Repeat("RL0013", expectedCount));

    [Theory]
    [InlineData(AddLocks + BuildEarly, "")]
    [InlineData($"{AddMediatR} {AddModule} {AddLocks} {BuildEarly}", "")]
    [InlineData($"{AddMediatR} services.{TryAddOpen} {AddLocks} {BuildEarly}", "")]
    [InlineData($"{AddMediatR} Helper.Run(services); {AddLocks} {BuildEarly}", $"services.{TryAddOpen}")]
    [InlineData($"{AddMediatR} Seed(); {AddLocks} void Seed() => {BuildEarly}", "")]
    [InlineData($"{AddMediatR} Helper.Run(services); {AddLocks}", "services.BuildServiceProvider().GetService<ISender>();")]
    [InlineData($"{AddMediatR} Helper.Run(services); {AddLocks}", $"services.TryAdd({Descriptor});")]
    [InlineData($"{AddMediatR} Helper.Run(services);", "services.AddRedisLocks().BuildServiceProvider().GetService<IHostEnvironment>();")]
    public async Task RL0013_is_a_suggestion_if_the_conflict_is_not_visible(string setup, string helper)
    {
        var shop = CreateShop(setup) with
        {
            Library = "public static class Infrastructure { public static void Add(object services) { } }",
            Types = $"{Types} static class Helper {{ public static void Run(IServiceCollection services) {{ {helper} }} }}",
        };

        var diagnostic = (await shop.GetDiagnosticsAsync()).ShouldHaveSingleItem();

        (diagnostic.Id, diagnostic.Severity).ShouldBe(("RL0013", DiagnosticSeverity.Info));
    }

    [Theory]
    [InlineData("TryAddScoped(typeof(IPipelineBehavior<Refund, Unit>), typeof(Check))")]
    [InlineData("TryAdd(ServiceDescriptor.Transient<IPipelineBehavior<Refund, Unit>, Check>())")]
    public async Task RL0013_is_a_suggestion_for_a_non_generic_TryAdd_of_a_behavior_for_another_project(string registration)
    {
        var shop = CreateShop($"{AddMediatR} {AddLocks} services.{registration};") with
        {
            Contracts = """[RedisLocking.Locked("a")] public record Refund : MediatR.IRequest;""",
            Types = Types + """
                class Check : IPipelineBehavior<Refund, Unit>
                {
                    public Task<Unit> Handle(Refund request, RequestHandlerDelegate<Unit> next, CancellationToken ct) => next(ct);
                }
                """,
        };

        var diagnostic = (await shop.GetDiagnosticsAsync()).ShouldHaveSingleItem();

        (diagnostic.Id, diagnostic.Severity).ShouldBe(("RL0013", DiagnosticSeverity.Info));
    }

    [Theory]
    [InlineData("TryAddTransient<IPipelineBehavior<Orders.Refund, Unit>, Check>()", AddLocks + AddModule)]
    [InlineData("TryAddEnumerable(ServiceDescriptor.Transient<IPipelineBehavior<Orders.Refund, Unit>, Check>())", AddLocks + AddModule)]
    [InlineData("TryAddTransient<IPipelineBehavior<Orders.Refund, Unit>, Check>()", AddModule + AddLocks + BuildEarly)]
    [InlineData("AddTransient<IPipelineBehavior<Orders.Refund, Unit>, Check>().TryAddScoped<Check>()", AddLocks + AddModule + BuildEarly)]
    [InlineData("AddTransient<IPipelineBehavior<Orders.Refund, Unit>, Check>().TryAddScoped(typeof(Check))", AddLocks + AddModule + BuildEarly)]
    public async Task Behavior_from_a_project_without_the_library_runs_under_the_lock(string registration, string setup)
    {
        var shop = CreateShop(AddMediatR + setup, "Sales.Orders.Refund") with
        {
            Contracts = """namespace Sales; public class Orders { [RedisLocking.Locked("a")] public record Refund : MediatR.IRequest; }""",
            Library = $$"""
                using System.Threading; using System.Threading.Tasks; using MediatR; using Sales;
                using Microsoft.Extensions.DependencyInjection; using Microsoft.Extensions.DependencyInjection.Extensions;
                public static class Infrastructure { public static void Add(IServiceCollection services) => services.{{registration}}; }
                class Check : IPipelineBehavior<Orders.Refund, Unit>
                {
                    public Task<Unit> Handle(Orders.Refund request, RequestHandlerDelegate<Unit> next, CancellationToken ct)
                    {
                        System.Console.Write("checked ");
                        return next(ct);
                    }
                }
                """,
            Types = "class Handler : IRequestHandler<Sales.Orders.Refund> { public Task Handle(Sales.Orders.Refund _, CancellationToken ct) => Work.Run(); }",
        };

        (await shop.RunAsync()).ShouldBe($"checked {ApplicationRuns.RanOnce}");
        (await shop.GetWarningsAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("", "")]
    [InlineData($"services.{TryAddOpen}", "Open`2 ")]
    [InlineData("services.Replace(ServiceDescriptor.Transient(typeof(IPipelineBehavior<,>), typeof(Open<,>)));", "Open`2 ")]
    [InlineData("services.RemoveAll(typeof(IPipelineBehavior<,>));", "")]
    public async Task AddTestLocking_locks_a_generic_request_without_a_host(string laterChange, string behaviorOutput)
    {
        var fixture = CreateShop($"services = new ServiceCollection(); {AddMediatR} services.AddTestLocking(); {laterChange} {BuildEarly}", "Archive<int>");

        (await fixture.RunAsync()).ShouldBe(behaviorOutput + ApplicationRuns.RanOnce);
    }

    [Fact]
    public Task Early_provider_locks_a_request_from_a_project_that_was_not_loaded_yet()
    {
        const string Setup = $$"""
            if (AppDomain.CurrentDomain.GetAssemblies().Any(assembly => assembly.GetName().Name == "Library")) Console.WriteLine("already loaded");
            {{AddLocks}} {{AddMediatR}} {{BuildEarly}}
            """;
        var shop = CreateShop(Setup.Replace("<Handler>()", "(typeof(Work))", StringComparison.Ordinal)) with
        {
            Library = """[RedisLocking.Locked("a")] public record Pay : MediatR.IRequest;""",
            Types = "public class Handler : IRequestHandler<Pay> { public Task Handle(Pay request, CancellationToken ct) => Work.Run(); }",
        };

        return shop.ShouldBeLockedAsync();
    }

    private static async Task ShouldReportAndCorrectAsync(Application incorrect, Application corrected, string expectedOutput)
    {
        (await incorrect.GetWarningsAsync()).ShouldBe(["RL0013"]);
        var output = await incorrect.RunAsync();
        output.ShouldContain("first: ");
        output.ShouldNotBe(expectedOutput);

        (await corrected.GetWarningsAsync()).ShouldBeEmpty();
        (await corrected.RunAsync()).ShouldBe(expectedOutput);
    }

    private static Application CreateShop(string setup, string request = "Pay") => new()
    {
        Directives = "using MediatR; using Microsoft.Extensions.DependencyInjection.Extensions; using Microsoft.Extensions.Hosting;",
        Builder = $"var services = builder.Services; IServiceProvider early = null; {setup}",
        Provider = ".AddOptions()",
        Pipeline = $$"""
            app.MapPost("/", async () =>
            {
                try { await (early ?? app.Services).GetRequiredService<ISender>().Send(new {{request}}()); return Results.Ok(); }
                catch (LockConflictException) { return Results.Conflict(); }
            });
            """,
        Types = Types,
    };
}
