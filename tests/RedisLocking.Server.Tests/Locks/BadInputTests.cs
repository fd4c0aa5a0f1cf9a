using System.Net;
using System.Text;
using RedisLocking.Server.Names;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Locks;

/// <summary>Tests the error responses for invalid lock requests, which must never be 500.</summary>
[Tier.Redis]
public sealed class BadInputTests(RedisServerFixture redis)
{
    [Theory]
    [InlineData("""{"ttl":"5"}""", "ttl must be a number and a unit")]
    [InlineData("""{"ttl":"-1s"}""", "ttl must be a number and a unit")]
    [InlineData("""{"ttl":"1e3s"}""", "ttl must be a number and a unit")]
    [InlineData("""{"ttl":"99999999999999s"}""", "ttl must be from 100ms to 24h")]
    [InlineData("""{"ttl":30}""", "ttl and wait as strings such as \"30s\", owner and mode as strings, and permits as an integer. The error is at $.ttl.")]
    [InlineData("""{"ttl":"25h"}""", "ttl must be from 100ms to 24h")]
    [InlineData("""{"ttl":"99ms"}""", "ttl must be from 100ms to 24h")]
    [InlineData("""{"ttl":"999999999999h"}""", "ttl must be from 100ms to 24h")]
    [InlineData("""{"wait":"61s"}""", "wait must be from 0s to 60s")]
    [InlineData("""{"wait":""}""", "wait must be a number and a unit")]
    [InlineData("""{"minHold":"25h"}""", "minHold must be from 0s to 24h")]
    [InlineData("""{"minHold":"-1s"}""", "minHold must be a number and a unit")]
    [InlineData("""{"mode":"shared"}""", "mode must be \"exclusive\", \"read\" or \"write\"")]
    [InlineData("""{"permits":0}""", "permits must be from 1 to 1000000")]
    [InlineData("""{"permits":1000001}""", "permits must be from 1 to 1000000")]
    [InlineData("""{"permits":2,"mode":"read"}""", "Remove one of them")]
    [InlineData("""{"permits":"2"}""", "error is at $.permits")]
    [InlineData("""{"owner":""}""", "owner must have 1 to 128 characters")]
    [InlineData("""{"owner":"a\nb"}""", "owner must have 1 to 128 characters")]
    [InlineData("""{"tll":"5s"}""", "error is at $.tll")]
    [InlineData("""{"ttl":"5s","ttl":"6s"}""", "The body must be a JSON object")]
    [InlineData("""[1]""", "The body must be a JSON object")]
    [InlineData("""{"ttl":"5s" """, "The body is not valid JSON: ")]
    [InlineData("{\n  \"ttl\": \"5s\",\n}", "LineNumber: 2")]
    [InlineData("{\"ttl\": \"5s\" // short\n}", "The body is not valid JSON: ")]
    [InlineData("{'ttl': '5s'}", "The body is not valid JSON: ")]
    [InlineData("{“ttl”: “5s”}", "The body is not valid JSON: ")]
    [InlineData("{\"owner\": \"a\nb\"}", "The body is not valid JSON: ")]
    public async Task Invalid_acquire_body_returns_400_with_the_allowed_values(string body, string expected)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.PostAsync("/v1/locks/a", new StringContent(body, Encoding.UTF8, "application/json"));

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response.Problem.ShouldBe("bad-request");
        response["detail"].ShouldContain(expected);
        (await service.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [InlineData("/v1/locks/a", """{"wait":"2s"}""")]
    [InlineData("/v1/locks/a", """{"wait":"999999999999h"}""")]
    [InlineData("/v1/elections/a", """{"wait":"2s","value":""}""")]
    public async Task Wait_above_the_limit_returns_400_with_the_limit_in_seconds(string path, string body)
    {
        await using var service = await TestService.StartAsync("Service:MaxWait=1500ms");

        var response = await service.Http.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json"));

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response.Json.GetProperty("maxWait").GetDouble().ShouldBe(1.5);
    }

    [Theory]
    [InlineData("a/b", "a/b")]
    [InlineData("a%2Fb", "a/b")]
    [InlineData("a%252Fb", "a%2Fb")]
    [InlineData("%F0%9F%94%92", "🔒")]
    [InlineData("a+b%20c", "a+b c")]
    [InlineData("%0A", "\n")]
    [InlineData("a//b", "a//b")]
    [InlineData("{order:42}", "{order:42}")]
    public async Task Lock_name_can_contain_special_characters(string path, string name)
    {
        await using var service = await TestService.StartAsync();

        var acquired = await service.Http.PostAsync($"/v1/locks/{path}");

        acquired.Status.ShouldBe(HttpStatusCode.Created);
        acquired["name"].ShouldBe(name);
        (await service.Http.GetAsync($"/v1/locks/{Uri.EscapeDataString(name)}"))["name"].ShouldBe(name);
        (await service.Http.DeleteAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    [Theory]
    [InlineData("")]
    [InlineData("%e2%82")]
    [InlineData("%C0%AF")]
    public async Task Invalid_lock_name_returns_400(string path)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.PostAsync($"/v1/locks/{path}");

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response["detail"].ShouldContain("The path does not end with a valid lock name");
    }

    [Theory]
    [InlineData("%zz")]
    [InlineData("a%")]
    [InlineData("%4")]
    [InlineData("%+1")]
    [InlineData("%ff")]
    public void Decoding_invalid_percent_encoded_UTF8_throws(string text) => Should.Throw<ArgumentException>(() => PercentDecoder.Decode(text));

    [Fact]
    public async Task Lock_name_is_limited_to_1024_bytes()
    {
        await using var service = await TestService.StartAsync();

        var maxLengthName = string.Concat(Enumerable.Repeat("🔒", 256)); // Each character is 4 bytes in UTF-8.
        (await service.Http.PostAsync($"/v1/locks/{Uri.EscapeDataString(maxLengthName)}")).Status.ShouldBe(HttpStatusCode.Created);
        var tooLong = await service.Http.PostAsync($"/v1/locks/{new string('a', 1025)}");

        tooLong.Status.ShouldBe(HttpStatusCode.BadRequest);
        tooLong["detail"].ShouldContain("1,024");
    }

    [Fact]
    public async Task Acquire_body_of_one_megabyte_returns_413()
    {
        await using var service = await TestService.StartAsync();

        // The server closes the connection after its response, which would fail an upload that is still in progress.
        var body = new StringContent(new string(' ', 1024 * 1024), Encoding.UTF8, "application/json");
        var response = await service.Http.PostAsync("/v1/locks/a", body, ("Expect", "100-continue"));

        response.Status.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
        response.Headers["Content-Type"].ShouldStartWith("application/problem+json");
    }

    [Fact]
    public async Task Unsupported_content_type_returns_415()
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.PostAsync("/v1/locks/a", new StringContent("ttl=5s", Encoding.UTF8, "application/x-www-form-urlencoded"));

        response.Status.ShouldBe(HttpStatusCode.UnsupportedMediaType);
        response["detail"].ShouldContain("application/json");
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("%20")]
    [InlineData("..%2F..")]
    public async Task Invalid_lease_handle_returns_400(string handle)
    {
        await using var service = await TestService.StartAsync();

        foreach (var response in new[]
        {
            await service.Http.GetAsync($"/v1/leases/{handle}"),
            await service.Http.PutAsync($"/v1/leases/{handle}"),
            await service.Http.DeleteAsync($"/v1/leases/{handle}"),
        })
            response.Status.ShouldBe(HttpStatusCode.BadRequest);
    }

    [Theory]
    [InlineData("GET", "/v1/locks?size=0", 400)]
    [InlineData("GET", "/v1/locks?size=1001", 400)]
    [InlineData("GET", "/v1/locks?size=many", 400)]
    [InlineData("GET", "/v1/locks?cursor=nonsense", 400)]
    [InlineData("GET", "/v1/nothing", 404)]
    [InlineData("GET", "/v1/locks/free", 404)]
    [InlineData("DELETE", "/v1/locks/free", 404)]
    [InlineData("PATCH", "/v1/locks/a", 405)]
    public async Task Invalid_query_route_or_method_returns_a_problem_type(string method, string path, int status)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.SendAsync(new HttpMethod(method), path);

        ((int)response.Status).ShouldBe(status);
        response["type"].ShouldStartWith("urn:redislocking:problem:");
    }

    [Theory]
    [InlineData("utf-16", "The body must be encoded as UTF-8.")]
    [InlineData("latin1", "The body must be encoded as UTF-8.")]
    [InlineData("utf-8", null)]
    public async Task Body_that_is_not_UTF8_returns_400(string encoding, string? expected)
    {
        await using var service = await TestService.StartAsync();
        var bodyEncoding = Encoding.GetEncoding(encoding);
        var body = new ByteArrayContent([.. bodyEncoding.GetPreamble(), .. bodyEncoding.GetBytes("""{"owner":"Müller","MODE":"Read"}""")])
        {
            Headers = { ContentType = new("application/json") },
        };

        var response = await service.Http.PostAsync("/v1/locks/a", body);

        if (expected is null)
        {
            response.Status.ShouldBe(HttpStatusCode.Created);
            response["owner"].ShouldBe("Müller");
        }
        else
        {
            response.Status.ShouldBe(HttpStatusCode.BadRequest);
            response["detail"].ShouldBe(expected);
        }
    }

    [Theory]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task Lock_held_as_a_different_kind_returns_422(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PostAsync("/v1/locks/a");

        foreach (var (response, requestedKind) in new[]
                 {
                     (await service.Http.PostAsync("/v1/locks/a", new { permits = 2 }), "a semaphore"),
                     (await service.Http.PostAsync("/v1/locks/a", new { mode = "read", wait = "50s" }), "a reader-writer lock"),
                     (await service.Http.PostAsync("/v1/elections/a", new { value = "me" }), "an election"),
                     (await service.Http.GetAsync("/v1/elections/a"), "an election"),
                 })
        {
            response.Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
            response.Problem.ShouldBe("other-kind");
            response["detail"].ShouldBe($"Lock 'a' is held as a mutex but was requested as {requestedKind}. Use a different name for each lock type.");
        }
    }
}
