using System.Net;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Tests cross-origin browser requests to a service.</summary>
[Tier.Unit]
public sealed class CrossOriginTests
{
    [Theory]
    [InlineData("Origin", "https://elsewhere.example", 403)]
    [InlineData("Origin", "null", 403)]
    [InlineData("Sec-Fetch-Site", "cross-site", 403)]
    [InlineData("Sec-Fetch-Site", "same-site", 403)]
    [InlineData("Sec-Fetch-Site", "same-origin", 201)]
    [InlineData("User-Agent", "curl", 201)]
    public async Task Cross_origin_write_is_rejected_when_the_service_has_no_keys(string header, string value, int status)
    {
        await using var service = await TestService.StartAsync();

        var acquisition = await service.Http.PostAsync("/v1/locks/a", body: null, (header, value));
        var lookup = await service.Http.GetAsync("/v1/locks/a", (header, value));

        ((int)acquisition.Status).ShouldBe(status);
        lookup.Status.ShouldBe(status == 201 ? HttpStatusCode.OK : HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Same_origin_request_or_request_with_a_key_is_allowed()
    {
        var key = NewApiKey.Create();
        await using var anonymousService = await TestService.StartAsync();
        await using var serviceWithKeys = await TestService.StartAsync(
            "Service:ApiKeys:0:Name=page", $"Service:ApiKeys:0:Hash={key.Hash}", "Service:ApiKeys:0:Scopes:0=lock");
        using var page = serviceWithKeys.Http.WithApiKey(key.Key);

        var ownOrigin = anonymousService.Address.GetLeftPart(UriPartial.Authority);
        (await anonymousService.Http.PostAsync("/v1/locks/a", body: null, ("Origin", ownOrigin))).Status.ShouldBe(HttpStatusCode.Created);
        (await page.PostAsync("/v1/locks/a", body: null, ("Origin", "https://elsewhere.example"))).Status.ShouldBe(HttpStatusCode.Created);
    }
}
