using System.Net;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Locks;

/// <summary>Tests the notice header, which flags valid requests that are probably unintended.</summary>
[Tier.Unit]
public sealed class NoticeTests
{
    private const string Header = "RedisLocking-Notice";

    [Theory]
    [InlineData("import-a%0A", "leading or trailing white space")]
    [InlineData("%20import-a", "leading or trailing white space")]
    [InlineData("import%E2%80%8B-a", "zero-width characters")]
    [InlineData("cafe%CC%81", "combining accents")]
    public async Task Name_with_invisible_characters_produces_a_notice(string path, string expected)
    {
        await using var service = await TestService.StartAsync();

        var acquired = await service.Http.PostAsync($"/v1/locks/{path}");

        acquired.Status.ShouldBe(HttpStatusCode.Created);
        acquired.Headers[Header].ShouldContain(expected);
        acquired.Headers[Header].ShouldContain("compared byte by byte");
    }

    [Fact]
    public async Task Names_that_differ_only_in_case_produce_a_notice()
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PostAsync("/v1/locks/Order:7 ü")).Headers.Keys.ShouldNotContain(Header);
        (await service.Http.PostAsync("/v1/locks/order:7 ü")).Headers[Header].ShouldContain("The lock Order%3A7%20%C3%BC was also requested recently");

        // A further request with the second spelling also gets the notice.
        (await service.Http.PostAsync("/v1/locks/order:7 ü")).Headers[Header].ShouldContain("Order%3A7");
        (await service.Http.PostAsync("/v1/locks/order:8")).Headers.Keys.ShouldNotContain(Header);
    }

    [Theory]
    [InlineData("PUT", null)]
    [InlineData("GET", null)]
    [InlineData("DELETE", null)]
    [InlineData("DELETE", "/v1/locks/a")]
    [InlineData("GET", "/v1/locks")]
    public async Task Ignored_request_body_produces_a_notice(string method, string? path)
    {
        await using var service = await TestService.StartAsync();
        var acquired = await service.Http.PostAsync("/v1/locks/a", new { ttl = "20s" });
        using var empty = new StringContent("{}");

        acquired.Headers.Keys.ShouldNotContain(Header);
        (await service.Http.PutAsync(acquired.Lease, empty)).Headers.Keys.ShouldNotContain(Header);
        var response = await service.Http.SendAsync(new HttpMethod(method), path ?? acquired.Lease, new { ttl = "10m" });
        response.Headers[Header].ShouldContain("reads no body");
    }

    [Theory]
    [InlineData("POST", "/v1/locks/a?ttl=5m&permits=3", "'ttl'")]
    [InlineData("POST", "/v1/sequences/a?minimum=1&max=19", "'max'")]
    [InlineData("GET", "/v1/locks?prefix=a&sise=5", "'sise'")]
    [InlineData("GET", "/v1/locks?%0D%0AX:1", "with an unusual name")]
    [InlineData("GET", "/v1/locks?prefix=a&SIZE=5", null)]
    [InlineData("GET", "/?a=b", null)]
    public async Task Unknown_query_parameter_produces_a_notice(string method, string path, string? expected)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.SendAsync(new HttpMethod(method), path);

        ((int)response.Status).ShouldBeInRange(200, 299);
        if (expected is null)
            response.Headers.Keys.ShouldNotContain(Header);
        else
            response.Headers[Header].ShouldContain($"The query parameter {expected} is unknown");
    }
}
