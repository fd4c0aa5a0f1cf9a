using System.Net;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.ApiKeys;

/// <summary>Tests which values of the <c>Host</c> header a service accepts.</summary>
[Tier.Unit]
public sealed class HostNameTests
{
    public static TheoryData<string> LocalHosts => ["localhost:8080", "locks.dev.localhost", "127.0.0.1", "[::1]:8080", "192.0.2.7:8080", Dns.GetHostName()];

    [Theory]
    [MemberData(nameof(LocalHosts), DisableDiscoveryEnumeration = true)]
    public async Task Development_service_without_keys_accepts_a_local_host(string host)
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PostAsync("/v1/locks/a", body: null, ("Host", host))).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [InlineData("other.example")]
    [InlineData("localhost.other.example")]
    public async Task Development_service_without_keys_rejects_another_host(string host)
    {
        await using var service = await TestService.StartAsync();

        var acquisition = await service.Http.PostAsync("/v1/locks/a", body: null, ("Host", host), ("Origin", $"http://{host}"));
        var listing = await service.Http.GetAsync("/v1/locks", ("Host", host));

        acquisition.Status.ShouldBe(HttpStatusCode.Forbidden);
        acquisition.Text.ShouldContain("AllowedHosts");
        listing.Status.ShouldBe(HttpStatusCode.Forbidden);
        (await service.Http.GetAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Theory]
    [InlineData("Development", "AllowedHosts=localhost;locks", HttpStatusCode.Created)]
    [InlineData("Development", "AllowedHosts=localhost", HttpStatusCode.BadRequest)]
    [InlineData("Production", "Service:AllowAnonymous=true", HttpStatusCode.Created)]
    public async Task Settings_determine_whether_another_host_is_accepted(string environment, string setting, HttpStatusCode status)
    {
        await using var service = await TestService.StartAsync(environment, [setting]);

        (await service.Http.PostAsync("/v1/locks/a", body: null, ("Host", "locks"))).Status.ShouldBe(status);
    }

    [Fact]
    public async Task Development_service_with_keys_accepts_any_host()
    {
        var key = NewApiKey.Create();
        await using var service = await TestService.StartAsync(
            "Service:ApiKeys:0:Name=one", $"Service:ApiKeys:0:Hash={key.Hash}", "Service:ApiKeys:0:Scopes:0=lock");
        using var client = service.Http.WithApiKey(key.Key);

        (await client.PostAsync("/v1/locks/a", body: null, ("Host", "locks"))).Status.ShouldBe(HttpStatusCode.Created);
    }
}
