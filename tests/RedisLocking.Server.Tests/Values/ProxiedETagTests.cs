using System.Net;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Values;

/// <summary>Tests conditional writes with entity tags that a proxy has changed.</summary>
[Tier.Unit]
public sealed class ProxiedETagTests
{
    private const string Route = "/v1/kv/page";

    [Fact]
    [Tier.System]
    public async Task ETag_that_nginx_weakened_matches_only_the_current_version()
    {
        await using var service = await TestService.StartAsync();
        await using var proxy = await CompressingProxy.StartAsync(service.Address);
        await service.Http.PutAsync(Route, 1, ("If-None-Match", "*"));

        var tag = (await proxy.Http.GetAsync(Route)).Headers.ETag!;
        tag.IsWeak.ShouldBeTrue();
        proxy.Http.DefaultRequestHeaders.IfMatch.Add(tag);

        (await proxy.Http.PutAsJsonAsync(Route, 2)).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        (await proxy.Http.PutAsJsonAsync(Route, 3)).StatusCode.ShouldBe(HttpStatusCode.PreconditionFailed);
        (await proxy.Http.DeleteAsync(Route)).StatusCode.ShouldBe(HttpStatusCode.PreconditionFailed);
        (await service.Http.GetAsync(Route)).Text.ShouldBe("2");
    }

    [Fact]
    public async Task ETag_with_a_suffix_is_rejected_because_it_is_not_a_version()
    {
        await using var service = await TestService.StartAsync();
        var created = await service.Http.PutAsync(Route, 1, ("If-None-Match", "*"));
        var version = created.Headers["ETag"].Trim('"');

        var response = await service.Http.PutAsync(Route, 2, ("If-Match", $"\"{version}-gzip\""));

        response.Status.ShouldBe(HttpStatusCode.PreconditionFailed);
        response["detail"].ShouldContain("is not a version");
    }
}
