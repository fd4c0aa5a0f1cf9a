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
    public async Task A_request_may_name_the_whole_address_and_any_letter_case(string target)
    {
        await using var service = await TestService.StartAsync();
        using var connection = new TcpClient();
        await connection.ConnectAsync(service.Address.Host, service.Address.Port).WithPatience();

        await connection.GetStream()
            .WriteAsync(Encoding.ASCII.GetBytes($"POST {target} HTTP/1.1\r\nHost: locks.example\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"))
            .AsTask()
            .WithPatience();

        using var reader = new StreamReader(connection.GetStream());
        (await reader.ReadLineAsync().WithPatience()).ShouldBe("HTTP/1.1 201 Created");
        (await service.Http.GetAsync("/v1/locks/a%2Fb"))["name"].ShouldBe("a/b");
    }

    [Fact]
    public async Task Below_a_path_the_location_of_a_lease_begins_with_it_and_both_addresses_work()
    {
        await using var service = await TestService.StartAsync("Service:PathBase=/tools/locks/");

        foreach (var path in new[] { "/tools/locks/v1/locks/a%2Fb", "/v1/locks/tools" })
        {
            var granted = await service.Http.PostAsync(path);

            granted.Lease.ShouldStartWith("/tools/locks/v1/leases/");
            (await service.Http.PutAsync(granted.Lease)).Status.ShouldBe(HttpStatusCode.OK);
            (await service.Http.DeleteAsync(granted.Lease["/tools/locks".Length..])).Status.ShouldBe(HttpStatusCode.NoContent);
        }

        (await service.Http.PostAsync("/tools/locks/v1/locks/a%2Fb"))["name"].ShouldBe("a/b");
    }

    [Theory]
    [InlineData("https:/example.com/a", "https://example.com/a")]
    [InlineData("b", "a/../b")]
    [InlineData("a/b/", "/a/./b/.")]
    [InlineData("", "/")]
    public async Task The_header_restores_a_name_whose_slashes_and_dots_a_proxy_has_changed(string path, string name)
    {
        await using var service = await TestService.StartAsync();
        var header = ("RedisLocking-Name", Uri.EscapeDataString(name));

        (await service.Http.PostAsync($"/v1/locks/{path}", body: null, header))["name"].ShouldBe(name);
        (await service.Http.PutAsync($"/v1/kv/{path}", 1, header, ("If-None-Match", "*"))).Status.ShouldBe(HttpStatusCode.Created);

        (await service.Http.PostAsync($"/v1/locks/{header.Item2}")).Status.ShouldBe(HttpStatusCode.Conflict);
        (await service.Http.GetAsync($"/v1/kv/{header.Item2}")).Text.ShouldBe("1");
    }

    [Theory]
    [InlineData("a", "b")]
    [InlineData("a", "a%3Fb")]
    [InlineData("a", "..%2Flocks%2Fa")]
    [InlineData("a", "%zz")]
    public async Task A_header_with_another_name_than_the_path_takes_no_lock(string path, string header)
    {
        await using var service = await TestService.StartAsync();

        var refused = await service.Http.PostAsync($"/v1/locks/{path}", body: null, ("RedisLocking-Name", header));

        refused.Status.ShouldBe(HttpStatusCode.BadRequest);
        refused["detail"].ShouldContain("RedisLocking-Name");
        (await service.Http.GetAsync("/v1/locks")).Json.GetProperty("locks").GetArrayLength().ShouldBe(0);
    }

    [Theory]
    [InlineData("/tools/locks", "/tools/locks/v1/leases/")]
    [InlineData("https://elsewhere.example", "/v1/leases/")]
    public async Task A_proxy_says_which_path_it_has_taken_off(string prefix, string expected)
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PostAsync("/v1/locks/a", body: null, ("X-Forwarded-Prefix", prefix))).Lease.ShouldStartWith(expected);
    }
}
