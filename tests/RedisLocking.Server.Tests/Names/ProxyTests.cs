using System.Net;
using System.Net.Sockets;
using System.Text;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Names;

/// <summary>Tests requests that a proxy has forwarded or rewritten.</summary>
[Tier.Unit]
public sealed class ProxyTests
{
    [Theory]
    [InlineData("http://locks.example/v1/locks/a%2Fb?x=1")]
    [InlineData("/V1/locks/a%2Fb")]
    public async Task Request_target_can_be_an_absolute_URL_and_the_route_is_case_insensitive(string target)
    {
        await using var service = await TestService.StartAsync("AllowedHosts=locks.example;127.0.0.1");
        using var connection = new TcpClient();
        await connection.ConnectAsync(service.Address.Host, service.Address.Port).WithTestTimeout();

        await connection.GetStream()
            .WriteAsync(Encoding.ASCII.GetBytes($"POST {target} HTTP/1.1\r\nHost: locks.example\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"))
            .AsTask()
            .WithTestTimeout();

        using var reader = new StreamReader(connection.GetStream());
        (await reader.ReadLineAsync().WithTestTimeout()).ShouldBe("HTTP/1.1 201 Created");
        (await service.Http.GetAsync("/v1/locks/a%2Fb"))["name"].ShouldBe("a/b");
    }

    [Fact]
    public async Task Lease_location_includes_PathBase_and_works_with_or_without_it()
    {
        await using var service = await TestService.StartAsync("Service:PathBase=/tools/locks/");

        foreach (var path in new[] { "/tools/locks/v1/locks/a%2Fb", "/v1/locks/tools" })
        {
            var acquired = await service.Http.PostAsync(path);

            acquired.Lease.ShouldStartWith("/tools/locks/v1/leases/");
            (await service.Http.PutAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.OK);
            (await service.Http.DeleteAsync(acquired.Lease["/tools/locks".Length..])).Status.ShouldBe(HttpStatusCode.NoContent);
        }

        (await service.Http.PostAsync("/tools/locks/v1/locks/a%2Fb"))["name"].ShouldBe("a/b");
    }

    [Theory]
    [InlineData("https:/example.com/a", "https://example.com/a")]
    [InlineData("b", "a/../b")]
    [InlineData("a/b/", "/a/./b/.")]
    [InlineData("", "/")]
    public async Task Name_header_restores_slashes_and_dots_that_a_proxy_normalized(string path, string name)
    {
        await using var service = await TestService.StartAsync();
        var escapedName = Uri.EscapeDataString(name);
        var header = ("RedisLocking-Name", escapedName);

        (await service.Http.PostAsync($"/v1/locks/{path}", body: null, header))["name"].ShouldBe(name);
        (await service.Http.PutAsync($"/v1/kv/{path}", 1, header, ("If-None-Match", "*"))).Status.ShouldBe(HttpStatusCode.Created);

        (await service.Http.PostAsync($"/v1/locks/{escapedName}")).Status.ShouldBe(HttpStatusCode.Conflict);
        (await service.Http.GetAsync($"/v1/kv/{escapedName}")).Text.ShouldBe("1");
    }

    [Theory]
    [InlineData("a", "b")]
    [InlineData("a", "a%3Fb")]
    [InlineData("a", "..%2Flocks%2Fa")]
    [InlineData("a", "%zz")]
    public async Task Name_header_that_does_not_match_the_path_returns_400(string path, string header)
    {
        await using var service = await TestService.StartAsync();

        var rejected = await service.Http.PostAsync($"/v1/locks/{path}", body: null, ("RedisLocking-Name", header));

        rejected.Status.ShouldBe(HttpStatusCode.BadRequest);
        rejected["detail"].ShouldContain("RedisLocking-Name");
        (await service.Http.GetAsync("/v1/locks")).Json.GetProperty("locks").GetArrayLength().ShouldBe(0);
    }

    [Theory]
    [InlineData("/tools/locks", "/tools/locks/v1/leases/")]
    [InlineData("https://elsewhere.example", "/v1/leases/")]
    public async Task Lease_location_includes_a_valid_X_Forwarded_Prefix(string prefix, string expected)
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PostAsync("/v1/locks/a", body: null, ("X-Forwarded-Prefix", prefix))).Lease.ShouldStartWith(expected);
    }
}
