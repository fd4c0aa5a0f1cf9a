using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.TestSupport;
using static RedisLocking.AspNetCore.Tests.Advice.AdviceScenario;

namespace RedisLocking.AspNetCore.Tests.Advice;

[Tier.Unit]
public sealed class FencedAdviceTests
{
    private const string Name = "order:7";

    private static readonly Dictionary<string, Action<RouteHandlerBuilder>> InvalidSettings = new()
    {
        ["add [Locked] or [Idempotent]"] = _ => { },
        ["remove one of the attributes"] = endpoint => endpoint.RequireLock(Name).WithMetadata(new RecordedFenceAttribute("audit")),
        ["use a policy that rejects requests"] = endpoint => endpoint.RequireLock(Name, new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed }),
        ["use a mutex or a write lock"] = endpoint => endpoint.RequireLock(Name, new LockPolicy { Permits = 2 }),
    };

    public static TheoryData<string> Remedies => [.. InvalidSettings.Keys];

    [Theory]
    [MemberData(nameof(Remedies))]
    public Task Fenced_endpoint_works_with_one_database_and_a_default_mutex(string advice) => CreateScenario(advice, (app, isFixed) =>
    {
        var endpoint = app.MapPost(Route, [Fenced] () => "ran");
        if (isFixed)
            endpoint.RequireLock(Name);
        else
            InvalidSettings[advice](endpoint);
    }).ShouldLockAsync();

    [Fact]
    public Task Fenced_endpoint_works_if_it_is_mapped_instead_of_set() => CreateScenario("Map the endpoint instead", (app, isFixed) =>
    {
        object[] metadata = [new LockedAttribute(Name), new FencedAttribute()];
        if (isFixed)
            app.MapPost(Route, () => "ran").WithMetadata(metadata);

        app.Use((context, next) =>
        {
            if (!isFixed)
                context.SetEndpoint(new Endpoint(_ => Task.CompletedTask, new(metadata), "manual"));
            return next(context);
        });
        app.UseLocking();
    }).ShouldLockAsync();

    private static AdviceScenario CreateScenario(string advice, Action<WebApplication, bool> pipeline) =>
        new(advice, pipeline) { Services = (services, _) => AddDatabase(services) };
}
