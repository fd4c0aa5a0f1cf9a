using System.Net;
using System.Net.Http.Headers;
using System.Text;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Elections;

/// <summary>Tests the validation of campaign and proclaim requests.</summary>
[Tier.Unit]
public sealed class BadInputTests
{
    private static readonly string MaxValue = new('"', IElection.MaxValueBytes);

    [Theory]
    [InlineData("{}", "a JSON object with a value")]
    [InlineData("null", "a JSON object with a value")]
    [InlineData("""{"value": 7}""", "The error is at $.value")]
    [InlineData("""{"value": null}""", "value must be a string")]
    [InlineData("""{"value": "a", "value": "b"}""", "a JSON object with a value")]
    [InlineData("""{"value": "a", "permits": 3}""", "a JSON object with a value")]
    [InlineData("""{"value": "a\uD800"}""", "a JSON object with a value")]
    [InlineData("""{"value": "a", "ttl": "1ms"}""", "ttl must be from 100ms to 24h")]
    [InlineData("""{"value": "a", "wait": "2m"}""", "wait must be from 0s to 60s")]
    [InlineData("""{"value": "a", "owner": ""}""", "owner must have 1 to 128 characters")]
    public async Task Invalid_campaign_returns_400_with_the_reason(string body, string expectedDetail)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.PostAsync("/v1/elections/billing", CreateJsonContent(body));

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response.Problem.ShouldBe("bad-request");
        response["detail"].ShouldContain(expectedDetail);
        (await service.Http.GetAsync("/v1/locks/billing")).Status.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Leader_value_is_limited_to_64_KB()
    {
        await using var service = await TestService.StartAsync();

        var elected = await service.Http.PostAsync("/v1/elections/billing", new { value = MaxValue });
        elected.Status.ShouldBe(HttpStatusCode.Created);
        (await service.Http.GetAsync("/v1/elections/billing"))["value"].ShouldBe(MaxValue);
        (await service.Http.PutAsync(elected.Lease + "/value", new { value = MaxValue[1..] })).Status.ShouldBe(HttpStatusCode.NoContent);

        foreach (var response in new[]
        {
            await service.Http.PutAsync(elected.Lease + "/value", new { value = MaxValue + "x" }),
            await service.Http.PostAsync("/v1/elections/other", new { value = MaxValue + "x" }),
        })
        {
            response.Status.ShouldBe(HttpStatusCode.BadRequest);
            response["detail"].ShouldBe("A leader's value must be at most 65,536 bytes of UTF-8; this one has 65537.");
        }

        // The server closes the connection after its response, which would fail an upload that is still in progress.
        var oversized = CreateJsonContent($$"""{"value": "{{new string('x', 500_000)}}"}""");
        (await service.Http.PostAsync("/v1/elections/other", oversized, ("Expect", "100-continue"))).Status.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
    }

    [Theory]
    [InlineData("{}")]
    [InlineData("")]
    [InlineData("""{"value": null}""")]
    [InlineData("""{"value": "a", "ttl": "1m"}""")]
    public async Task Proclaim_request_without_a_valid_value_is_rejected(string body)
    {
        await using var service = await TestService.StartAsync();
        var elected = await service.Http.PostAsync("/v1/elections/billing", new { value = "first" });

        var response = await service.Http.PutAsync(elected.Lease + "/value", CreateJsonContent(body));

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response.Problem.ShouldBe("bad-request");
        response["detail"].ShouldContain("value");
        (await service.Http.GetAsync("/v1/elections/billing"))["value"].ShouldBe("first");
    }

    [Fact]
    public async Task Setting_a_value_on_a_mutex_lease_returns_400()
    {
        await using var service = await TestService.StartAsync();
        var mutex = await service.Http.PostAsync("/v1/locks/report");

        var response = await service.Http.PutAsync(mutex.Lease + "/value", new { value = "a" });
        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response["detail"].ShouldBe("The lease does not belong to an election. Only a leader has a value.");
        (await service.Http.PutAsync("/v1/leases/nonsense/value", new { value = "a" })).Status.ShouldBe(HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Using_one_name_as_both_a_mutex_and_an_election_returns_422()
    {
        await using var service = await TestService.StartAsync();
        await service.Http.PostAsync("/v1/locks/report");
        await service.Http.PostAsync("/v1/elections/billing", new { value = "a" });

        foreach (var response in new[]
        {
            await service.Http.PostAsync("/v1/elections/report", new { value = "a" }),
            await service.Http.GetAsync("/v1/elections/report"),
            await service.Http.PostAsync("/v1/locks/billing"),
        })
        {
            response.Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
            response.Problem.ShouldBe("other-kind");
        }
    }

    private static StringContent CreateJsonContent(string body) => new(body, Encoding.UTF8, new MediaTypeHeaderValue("application/json"));
}
