using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Endpoints;

#pragma warning disable CA1822 // Actions must be instance methods.

/// <summary>Tests how configuration errors in locked endpoints and in the locking options are reported.</summary>
[Tier.Unit]
public sealed class StartupValidationTests
{
    [Theory]
    [InlineData("order:{session:id}", "whose source 'session' is unknown; the sources are route, query, header, cookie, claim, value, form and body;")]
    [InlineData("order:{id|title}", "unknown modifier 'title'")]
    [InlineData("order:{id", "'{' at index 6 that is not closed")]
    [InlineData("order:id}", "'}' at index 8 without a matching '{'")]
    [InlineData("order:{}", "path is invalid")]
    [InlineData("order:{route:other}", "the route '/orders/{id}' has no parameter of that name")]
    [InlineData("order:{body:user..email}", "whose path has an empty step")]
    [InlineData("{id}{query:x}", "no separator")]
    [InlineData("", "is empty")]
    public async Task Startup_fails_with_the_endpoint_name_if_a_template_is_invalid(string template, string expectedError)
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(
            () => TestApp.StartAsync(app => app.MapPost("/orders/{id}", () => "").WithDisplayName("Pay an order").RequireLock(template)));

        failure.Message.ShouldStartWith("The endpoint 'Pay an order' has an invalid lock. ");
        failure.Message.ShouldContain(expectedError);
    }

    [Fact]
    public async Task Startup_fails_if_a_lock_has_no_template() =>
        (await GetStartupErrorAsync(new LockedAttribute())).ShouldContain("[Locked] has no name");

    [Fact]
    public async Task Startup_fails_if_the_policy_is_unknown() =>
        (await GetStartupErrorAsync(new LockedAttribute("a") { Policy = "pateint" }))
            .ShouldContain("There is no lock policy 'pateint'. Use one of the registered policies ('patient')");

    [Fact]
    public async Task Startup_fails_if_the_TTL_is_out_of_range() =>
        (await GetStartupErrorAsync(new LockedAttribute("a") { TtlMilliseconds = 5 })).ShouldContain("TtlMilliseconds of [Locked] must be between 100");

    [Fact]
    public async Task Startup_fails_if_Permits_is_out_of_range_or_combined_with_Mode()
    {
        (await GetStartupErrorAsync(new LockedAttribute("a") { Permits = -1 })).ShouldContain("Permits of [Locked] must be 1 to 1,000,000");
        (await GetStartupErrorAsync(new LockedAttribute("a") { Permits = 1_000_001 })).ShouldContain("it is 1000001");
        (await GetStartupErrorAsync(new LockedAttribute("a") { Mode = LockMode.Write, Permits = 5 }))
            .ShouldContain("Mode (Write) and Permits (5) cannot be combined");
    }

    [Fact]
    public async Task Startup_error_lists_all_invalid_endpoints()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(app =>
        {
            app.MapGet("/a", () => "").RequireLock("{");
            app.MapGet("/b", () => "").RequireLock("fine");
            app.MapGet("/c", () => "").RequireLock("}");
        }));

        failure.Message.Split(Environment.NewLine).Length.ShouldBe(2);
        failure.Message.ShouldContain("'HTTP: GET /a'");
        failure.Message.ShouldContain("'HTTP: GET /c'");
    }

    [Fact]
    public async Task Disabled_lock_is_not_validated()
    {
        await using var app = await TestApp.StartAsync(app => app.MapGet("/", [Locked("{")] () => "free").DisableLocking());

        (await app.Http.GetStringAsync("")).ShouldBe("free");
    }

    [Fact]
    public async Task Startup_fails_if_a_controller_action_has_an_invalid_lock()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(
            app => app.MapControllers(),
            services: services => OneController.Add<InvalidLockController>(services)));

        failure.Message.ShouldContain($"The endpoint '{typeof(InvalidLockController).FullName}.Get");
        failure.Message.ShouldContain("has no parameter of that name");
    }

    [Fact]
    public async Task Startup_fails_with_a_hint_if_a_placeholder_has_a_route_constraint()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(
            () => TestApp.StartAsync(app => app.MapPost("/{id:int}", (int id) => "").RequireLock("order:{id:int}")));

        failure.Message.ShouldEndWith("placeholders don't have route constraints. Write {id}.");
    }

    [Fact]
    public async Task Invalid_endpoint_added_after_startup_is_logged_and_its_requests_fail()
    {
        using var source = new ChangingEndpoints();
        await using var app = await TestApp.StartAsync(app => ((IEndpointRouteBuilder)app).DataSources.Add(source));

        source.Change(new RouteEndpoint(
            context => context.Response.WriteAsync("ran"), RoutePatternFactory.Parse("/late"), 0,
            new EndpointMetadataCollection(new LockedAttribute("{")), "Late"));

        await Eventually.BecomesTrueAsync(() => app.Logs.FromLibrary(LogLevel.Error).Any(), "the error was logged");
        app.Logs.FromLibrary(LogLevel.Error).ShouldHaveSingleItem().Text.ShouldContain("The endpoint 'Late' has an invalid lock.");
        await Should.ThrowAsync<InvalidOperationException>(() => app.Http.GetAsync("late"));
    }

    [Theory]
    [InlineData(399)]
    [InlineData(600)]
    public async Task Startup_fails_if_RejectionStatusCode_is_not_an_error_status(int status) =>
        (await Should.ThrowAsync<OptionsValidationException>(() => TestApp.StartAsync(_ => { }, o => o.RejectionStatusCode = status)))
            .Message.ShouldContain("LockingOptions.RejectionStatusCode must be between 400 and 599");

    [Fact]
    public async Task Startup_fails_if_MaxBodyBytes_is_zero() =>
        (await Should.ThrowAsync<OptionsValidationException>(() => TestApp.StartAsync(_ => { }, o => o.MaxBodyBytes = 0)))
            .Message.ShouldContain("LockingOptions.MaxBodyBytes must be between 1 byte and 1 GB");

    private static async Task<string> GetStartupErrorAsync(LockedAttribute locked) =>
        (await Should.ThrowAsync<InvalidOperationException>(() => TestApp.StartAsync(
            app => app.MapGet("/", () => "").RequireLock(locked),
            services: services => services.Configure<LockPolicies>(policies => policies.Add("patient", new LockPolicy()))))).Message;

    [Route("wrong")]
    internal sealed class InvalidLockController : ControllerBase
    {
        [HttpGet]
        [Locked("{route:id}")]
        public string Get() => "";
    }

    private sealed class ChangingEndpoints : EndpointDataSource, IDisposable
    {
        private CancellationTokenSource _change = new();
        private IReadOnlyList<Endpoint> _endpoints = [];

        public override IReadOnlyList<Endpoint> Endpoints => _endpoints;

        public override IChangeToken GetChangeToken() => new CancellationChangeToken(_change.Token);

        public void Change(Endpoint endpoint)
        {
            _endpoints = [endpoint];
            using var changed = Interlocked.Exchange(ref _change, new CancellationTokenSource());
            changed.Cancel();
        }

        public void Dispose() => _change.Dispose();
    }
}
