using System.Net;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>
/// Sends requests that are generated from the route table, so a new route is covered without a new test. An admin key that is restricted to
/// a prefix must not be able to access another team's data.
/// </summary>
[Tier.Redis]
public sealed class RouteAuthorizationTests(RedisServerFixture redis)
{
    // Idempotency keys are scoped to the API key, so this operation succeeds without reaching another caller's request.
    private const string CallerScopedOperation = "withdrawRequest";

    [Fact]
    public Task No_route_lets_a_prefixed_key_access_data_outside_its_prefix_in_memory() => AssertPrefixIsEnforcedAsync("memory");

    // Garnet doesn't support the history, which is part of the other team's data.
    [Fact, NotOnGarnet]
    public Task No_route_lets_a_prefixed_key_access_data_outside_its_prefix_in_Redis() => AssertPrefixIsEnforcedAsync("redis");

    // Without this check, a malformed request would pass the tests above without reaching the code that they're meant to cover.
    [Fact]
    public async Task Every_generated_request_is_valid_for_an_unrestricted_key()
    {
        await using var service = await TestService.StartAsync(PrefixedKeys.Settings);
        await using var data = await OtherTeamData.CreateAsync(service);
        using var unrestricted = service.Http.WithApiKey(PrefixedKeys.Unrestricted);

        // Deletions run last, because they remove the data that the other requests use.
        foreach (var request in GenerateRequests(service, data).OrderBy(request => request.Method == HttpMethod.Delete))
        {
            var (status, content) = await request.SendAsync(unrestricted, data);

            // A previous request can have released the lease or deleted the value.
            var isStateConflict = status is HttpStatusCode.Conflict or HttpStatusCode.Gone or HttpStatusCode.NotFound or HttpStatusCode.UnprocessableEntity;
            var isAccepted = status < HttpStatusCode.BadRequest || (isStateConflict && request.Method != HttpMethod.Get);
            isAccepted.ShouldBeTrue($"{request} returned {status}: {content}");
        }
    }

    private async Task AssertPrefixIsEnforcedAsync(string store)
    {
        await using var service = await TestService.StartAsync(store, redis, PrefixedKeys.Settings);
        await using var data = await OtherTeamData.CreateAsync(service);
        using var restricted = service.Http.WithApiKey(PrefixedKeys.Restricted);
        var stateBefore = await data.ReadStateAsync();

        foreach (var request in GenerateRequests(service, data))
        {
            var (status, content) = await request.SendAsync(restricted, data);

            content.ShouldNotContain(OtherTeamData.Marker, customMessage: $"{request} disclosed data.");
            if (request.TargetsName || (request.Method != HttpMethod.Get && request.Operation != CallerScopedOperation))
                status.ShouldBe(HttpStatusCode.Forbidden, request.ToString());
            (await data.ReadStateAsync()).ShouldBe(stateBefore, $"{request} changed data.");
        }
    }

    private static List<GeneratedRequest> GenerateRequests(TestService service, OtherTeamData data)
    {
        var endpoints = service.Services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>();
        var requests = endpoints.SelectMany(endpoint => GeneratedRequest.CreateAll(endpoint, data)).ToList();

        // Confirm that the routes were found, because the tests would pass with an empty list.
        requests.Count.ShouldBeGreaterThan(40);
        return requests;
    }
}
