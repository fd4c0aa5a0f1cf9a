using System.Net.Http.Headers;
using Microsoft.AspNetCore.Builder;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>
/// Tests which requests are considered equal. A client that rebuilds a request might serialize it differently. If it received 422, it would choose a
/// new key and pay twice.
/// </summary>
[Tier.Unit]
public sealed class RequestEqualityTests
{
    private const string Payment = """{"amount":5,"to":{"name":"Zoë","id":7}}""";
    private const string Reordered = """{"to":{"id":7,"name":"Zoë"},"amount":5}""";

    private int _runs;

    [Theory]
    [InlineData("?a=1&b=2", Reordered)]
    [InlineData("?a=1&b=2", "\uFEFF{\r\n\t\"amount\" : 5, \"to\": { \"name\": \"Zo\\u00eb\", \"id\": 7 }\r\n}\r\n")]
    [InlineData("?b=2&a=1", Payment)]
    public async Task White_space_escapes_and_member_order_do_not_affect_request_equality(string query, string body)
    {
        await using var app = await StartAsync(Run);
        (await app.Http.PostAsync("?a=1&b=2", ["a"], Payment).ReadTextAsync()).ShouldBe("Run 1");

        (await app.Http.PostAsync(query, ["a"], body).ReadTextAsync()).ShouldBe("Run 1");
    }

    [Theory]
    [InlineData("", "[1,2]", "", "[2,1]")]
    [InlineData("", "[[1],2]", "", "[[1,2]]")]
    [InlineData("", """{"a":1}""", "", """{"a":"1"}""")]
    [InlineData("", """{"a":1}""", "", """{"a":1.0}""")]
    [InlineData("", """{"a":"b c"}""", "", """{"a":"bc"}""")]
    [InlineData("", """{"a":1,"A":2}""", "", """{"A":2,"a":1}""")]
    [InlineData("", """{"a":"\ud800"}""", "", """{"a":"\ud801"}""")]
    [InlineData("", """{"a":1,"$type":"card"}""", "", """{"$type":"card","a":1}""")]
    [InlineData("", "{ not json", "", "{not json")]
    [InlineData("?a=1&a=2", "{}", "?a=2&a=1", "{}")]
    [InlineData("?a=1&b=2", "{}", "?a=1%26b=2", "{}")]
    [InlineData("?a=%E4", "{}", "?a=%F6", "{}")]
    public async Task Request_with_different_content_returns_422(string query, string body, string otherQuery, string otherBody)
    {
        await using var app = await StartAsync(Run);
        (await app.Http.PostAsync(query, ["a"], body).ReadTextAsync()).ShouldBe("Run 1");

        (await app.Http.PostAsync(otherQuery, ["a"], otherBody).GetStatusAsync()).ShouldBe(422);
    }

    [Fact]
    public async Task Deeply_nested_JSON_is_compared_byte_for_byte()
    {
        var deep = new string('[', 100_000) + new string(']', 100_000);
        await using var app = await StartAsync(Run);

        // Identical bytes are replayed, but trailing white space makes a different request.
        (await app.Http.PostAsync("", ["a"], deep).ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostAsync("", ["a"], deep).ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostAsync("", ["a"], deep + " ").GetStatusAsync()).ShouldBe(422);
    }

    [Theory]
    [InlineData("application/x-www-form-urlencoded", 0, "n=ü&m=1", "m=1&n=%C3%BC")]
    [InlineData("multipart/form-data; boundary=", 5000, "no form", "no form")]
    public async Task Form_is_compared_by_its_fields_or_by_its_bytes_if_it_is_malformed(string type, int boundaryLength, string body, string sameBody)
    {
        await using var app = await StartAsync(Run);
        var contentType = MediaTypeHeaderValue.Parse(type + new string('b', boundaryLength));

        (await app.Http.PostWithKeyAsync("", new StringContent(body, contentType)).ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostWithKeyAsync("", new StringContent(sameBody, contentType)).ReadTextAsync()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task Equivalent_concurrent_request_returns_409()
    {
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var app = await StartAsync(async () =>
        {
            var run = Run();
            await gate.Task;
            return run;
        });
        var first = app.Http.PostAsync("", ["a"], Payment);
        await Eventually.BecomesTrueAsync(() => _runs == 1, "the first request runs");

        (await app.Http.PostAsync("", ["a"], Reordered).GetStatusAsync()).ShouldBe(409);

        gate.SetResult();
        (await first.ReadTextAsync()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task Equivalent_request_runs_after_a_failure_but_a_different_request_returns_422()
    {
        await using var app = await StartAsync(() =>
        {
            var run = Run();
            if (_runs == 1)
                throw new FormatException();

            return run;
        });
        await Should.ThrowAsync<FormatException>(() => app.Http.PostAsync("", ["a"], Payment));

        (await app.Http.PostAsync("", ["a"], """{"amount":6}""").GetStatusAsync()).ShouldBe(422);

        // The equivalent request runs, and the original request then receives its response.
        (await app.Http.PostAsync("", ["a"], Reordered).ReadTextAsync()).ShouldBe("Run 2");
        (await app.Http.PostAsync("", ["a"], Payment).ReadTextAsync()).ShouldBe("Run 2");
    }

    private static Task<TestApp> StartAsync(Delegate handler) =>
        IdempotentApp.StartAsync(app => app.MapPost("/", handler).RequireIdempotency(new IdempotentAttribute { WaitMilliseconds = 0 }));

    private string Run() => $"Run {Interlocked.Increment(ref _runs)}";
}
