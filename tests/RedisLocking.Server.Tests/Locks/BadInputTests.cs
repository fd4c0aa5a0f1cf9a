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
    [InlineData("""{"ttl":"5s" """, "The body is no valid JSON at line 1, character 13: it ends too early.")]
    [InlineData("{\n  \"ttl\": \"5s\",\n}", "The body is no valid JSON at line 3, character 1: there is a comma before the closing bracket.")]
    [InlineData("{\"ttl\": \"5s\" // short\n}", "comments are not allowed")]
    [InlineData("{'ttl': '5s'}", "at line 1, character 2: texts and names need straight double quotes")]
    [InlineData("{“ttl”: “5s”}", "texts and names need straight double quotes")]
    [InlineData("{\"owner\": \"a\nb\"}", "a text must not contain a line break")]
    public async Task A_body_that_is_wrong_is_told_what_is_allowed(string body, string expected)
    {
        await using var service = await TestService.StartAsync();

        var answer = await service.Http.PostAsync("/v1/locks/a", new StringContent(body, Encoding.UTF8, "application/json"));

        answer.Status.ShouldBe(HttpStatusCode.BadRequest);
        answer.Problem.ShouldBe("bad-request");
        answer["detail"].ShouldContain(expected);
        (await service.Http.PostAsync("/v1/locks/a")).Status.ShouldBe(HttpStatusCode.Created);
    }

    [Theory]
    [InlineData("/v1/locks/a", """{"wait":"2s"}""")]
    [InlineData("/v1/locks/a", """{"wait":"999999999999h"}""")]
    [InlineData("/v1/elections/a", """{"wait":"2s","value":""}""")]
    public async Task A_wait_that_is_too_long_is_told_the_limit_in_seconds(string path, string body)
    {
        await using var service = await TestService.StartAsync("Service:MaxWait=1500ms");

        var answer = await service.Http.PostAsync(path, new StringContent(body, Encoding.UTF8, "application/json"));

        answer.Status.ShouldBe(HttpStatusCode.BadRequest);
        answer.Json.GetProperty("maxWait").GetDouble().ShouldBe(1.5);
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
    public async Task A_name_may_hold_anything(string path, string name)
    {
        await using var service = await TestService.StartAsync();

        var granted = await service.Http.PostAsync($"/v1/locks/{path}");

        granted.Status.ShouldBe(HttpStatusCode.Created);
        granted["name"].ShouldBe(name);
        (await service.Http.GetAsync($"/v1/locks/{Uri.EscapeDataString(name)}"))["name"].ShouldBe(name);
        (await service.Http.DeleteAsync(granted.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
    }

    [Theory]
    [InlineData("")]
    [InlineData("%e2%82")]
    [InlineData("%C0%AF")]
    public async Task A_name_that_is_none_is_a_bad_request(string path)
    {
        await using var service = await TestService.StartAsync();

        var answer = await service.Http.PostAsync($"/v1/locks/{path}");

        answer.Status.ShouldBe(HttpStatusCode.BadRequest);
        answer["detail"].ShouldContain("The path does not end with a valid lock name");
    }

    [Theory]
    [InlineData("%zz")]
    [InlineData("a%")]
    [InlineData("%4")]
    [InlineData("%+1")]
    [InlineData("%ff")]
    public void Decode_TextThatIsNotPercentEncodedUtf8_IsRefused(string text) => Should.Throw<ArgumentException>(() => PercentText.Decode(text));

    [Fact]
    public async Task The_longest_name_is_1024_bytes()
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.PostAsync($"/v1/locks/{Uri.EscapeDataString(string.Concat(Enumerable.Repeat("🔒", 256)))}")).Status.ShouldBe(HttpStatusCode.Created);
        var tooLong = await service.Http.PostAsync($"/v1/locks/{new string('a', 1025)}");

        tooLong.Status.ShouldBe(HttpStatusCode.BadRequest);
        tooLong["detail"].ShouldContain("1,024");
    }

    [Fact]
    public async Task A_body_of_a_megabyte_is_too_large()
    {
        await using var service = await TestService.StartAsync();

        var answer = await service.Http.PostAsync("/v1/locks/a", new StringContent(new string(' ', 1024 * 1024), Encoding.UTF8, "application/json"));

        answer.Status.ShouldBe(HttpStatusCode.RequestEntityTooLarge);
        answer.Headers["Content-Type"].ShouldStartWith("application/problem+json");
    }

    [Fact]
    public async Task A_body_of_another_kind_is_told_which_one_to_send()
    {
        await using var service = await TestService.StartAsync();

        var answer = await service.Http.PostAsync("/v1/locks/a", new StringContent("ttl=5s", Encoding.UTF8, "application/x-www-form-urlencoded"));

        answer.Status.ShouldBe(HttpStatusCode.UnsupportedMediaType);
        answer["detail"].ShouldContain("application/json");
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("%20")]
    [InlineData("..%2F..")]
    public async Task A_handle_that_is_none_is_a_bad_request(string handle)
    {
        await using var service = await TestService.StartAsync();

        foreach (var answer in new[]
        {
            await service.Http.GetAsync($"/v1/leases/{handle}"),
            await service.Http.PutAsync($"/v1/leases/{handle}"),
            await service.Http.DeleteAsync($"/v1/leases/{handle}"),
        })
            answer.Status.ShouldBe(HttpStatusCode.BadRequest);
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
    public async Task What_is_not_there_is_a_problem_with_a_code(string method, string path, int status)
    {
        await using var service = await TestService.StartAsync();

        var answer = await service.Http.SendAsync(new HttpMethod(method), path);

        ((int)answer.Status).ShouldBe(status);
        answer["type"].ShouldStartWith("urn:redislocking:problem:");
    }

    [Theory]
    [InlineData("utf-16", "The body is UTF-16, and JSON must be UTF-8.")]
    [InlineData("latin1", "The body is not UTF-8 at line 1, character 12. JSON must be UTF-8, and not Latin-1 or Windows-1252.")]
    [InlineData("utf-8", null)]
    public async Task A_body_in_another_encoding_is_told_so(string encoding, string? expected)
    {
        await using var service = await TestService.StartAsync();
        var text = Encoding.GetEncoding(encoding);
        var body = new ByteArrayContent([.. text.GetPreamble(), .. text.GetBytes("""{"owner":"Müller","MODE":"Read"}""")])
        {
            Headers = { ContentType = new("application/json") },
        };

        var answer = await service.Http.PostAsync("/v1/locks/a", body);

        answer.Status.ShouldBe(expected is null ? HttpStatusCode.Created : HttpStatusCode.BadRequest);
        answer[expected is null ? "owner" : "detail"].ShouldBe(expected ?? "Müller");
    }

    [Theory]
    [InlineData("memory")]
    [InlineData("redis")]
    public async Task A_lock_that_is_held_as_another_kind_is_neither_a_conflict_nor_an_outage(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        await service.Http.PostAsync("/v1/locks/a");

        foreach (var (answer, asked) in new[]
                 {
                     (await service.Http.PostAsync("/v1/locks/a", new { permits = 2 }), "a semaphore"),
                     (await service.Http.PostAsync("/v1/locks/a", new { mode = "read", wait = "50s" }), "a readers-writer lock"),
                     (await service.Http.PostAsync("/v1/elections/a", new { value = "me" }), "an election"),
                     (await service.Http.GetAsync("/v1/elections/a"), "an election"),
                 })
        {
            answer.Status.ShouldBe(HttpStatusCode.UnprocessableEntity);
            answer.Problem.ShouldBe("other-kind");
            answer["detail"].ShouldBe($"Lock 'a' is held as a mutex and was asked for as {asked}: a name stands for one kind of lock.");
        }
    }
}
