using System.Net;
using System.Text;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Sequences;

/// <summary>Tests sequences over HTTP, in memory and on Redis.</summary>
[Tier.Redis]
public sealed class SequenceTests(RedisServerFixture redis)
{
    public static TheoryData<string> Stores => ["memory", "redis"];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Sequence_can_be_read_advanced_adjusted_and_set(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var http = service.Http;

        (await http.GetAsync("/v1/sequences/invoice")).Text.ShouldBe("""{"name":"invoice","next":1}""");
        (await http.PostAsync("/v1/sequences/invoice")).Text.ShouldBe("""{"name":"invoice","first":1,"last":1,"count":1}""");
        (await http.PostAsync("/v1/sequences/invoice", new { count = 10 })).Text.ShouldBe("""{"name":"invoice","first":2,"last":11,"count":10}""");
        (await http.PatchAsync("/v1/sequences/invoice", new { add = -4 })).Text.ShouldBe("""{"name":"invoice","next":8}""");
        (await http.PutAsync("/v1/sequences/invoice", new { next = 100 })).Text.ShouldBe("""{"name":"invoice","next":100}""");
        (await http.PostAsync("/v1/sequences/invoice"))["first"].ShouldBe("100");
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Sequence_is_exhausted_or_cycles_as_the_query_specifies(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var http = service.Http;
        const string seats = "/v1/sequences/seat?minimum=10&maximum=14";
        const string slots = "/v1/sequences/slot?minimum=1&maximum=5&cycle=true";

        (await http.PostAsync(seats, new { count = 3 }))["last"].ShouldBe("12");
        var exhausted = await http.PostAsync(seats, new { count = 3 });
        exhausted.Status.ShouldBe(HttpStatusCode.Conflict);
        exhausted.Problem.ShouldBe("exhausted");
        exhausted["left"].ShouldBe("2");
        foreach (var response in new[]
        {
            await http.PatchAsync(seats, new { add = -4 }),
            await http.PatchAsync(seats, new { add = 3 }),
            await http.PatchAsync(seats, new { add = long.MinValue }),
        })
        {
            response.Status.ShouldBe(HttpStatusCode.Conflict);
            response.Problem.ShouldBe("out-of-range");
            response["detail"].ShouldContain("The next number of the sequence 'seat' is 13");
        }

        (await http.PostAsync(seats, new { count = 2 }))["last"].ShouldBe("14");
        (await http.GetAsync(seats))["next"].ShouldBe("15");

        (await http.PostAsync(slots, new { count = 3 }))["last"].ShouldBe("3");
        (await http.PostAsync(slots, new { count = 4 })).Text.ShouldBe("""{"name":"slot","first":4,"last":2,"count":4}""");
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Stored_range_applies_to_every_request_and_unused_numbers_can_be_returned(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);
        var http = service.Http;

        (await http.PutAsync("/v1/sequences/slot", new { range = new { minimum = 5, maximum = 8, cycle = true } })).Text
            .ShouldBe("""{"name":"slot","next":5}""");
        (await http.PostAsync("/v1/sequences/slot", new { count = 4 }))["last"].ShouldBe("8");
        (await http.PostAsync("/v1/sequences/slot?minimum=5&maximum=8&cycle=true"))["first"].ShouldBe("5");
        var differentRange = await http.PostAsync("/v1/sequences/slot?maximum=8");
        differentRange.Status.ShouldBe(HttpStatusCode.Conflict);
        differentRange.Problem.ShouldBe("out-of-range");
        differentRange["detail"].ShouldContain("has the range 5 to 8, cycling");

        var returnToCyclingSequence = await http.PatchAsync("/v1/sequences/slot", new { @return = new { first = 5 } });
        returnToCyclingSequence.Status.ShouldBe(HttpStatusCode.Conflict);
        returnToCyclingSequence.Problem.ShouldBe("out-of-range");

        (await http.PostAsync("/v1/sequences/invoice", new { count = 3 }))["last"].ShouldBe("3");
        (await http.PatchAsync("/v1/sequences/invoice", new { @return = new { first = 2, count = 2 } })).Text.ShouldBe("""{"name":"invoice","next":2}""");

        // The same numbers can't be returned twice.
        (await http.PatchAsync("/v1/sequences/invoice", new { @return = new { first = 2, count = 2 } })).Status.ShouldBe(HttpStatusCode.Conflict);
    }

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Concurrent_requests_receive_unique_consecutive_numbers(string store)
    {
        await using var service = await TestService.StartAsync(store, redis);

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 200).Select(index => service.Http.PostAsync("/v1/sequences/a%2Fb", new { count = 1 + (index % 3) })))
            .WithTestTimeout();

        var numbers = responses
            .SelectMany(response => Enumerable.Range(response.Json.GetProperty("first").GetInt32(), response.Json.GetProperty("count").GetInt32()))
            .Order()
            .ToList();
        numbers.ShouldBe(Enumerable.Range(1, numbers.Count));
    }

    [Theory]
    [InlineData("POST", "", """{"count":0}""", "count must be 1 or more")]
    [InlineData("POST", "", """{"count":1.5}""", "error is at $.count")]
    [InlineData("POST", "", """{"many":2}""", "error is at $.many")]
    [InlineData("POST", "?maximum=5&cycle=true", """{"count":6}""", "must not exceed the size of the range")]
    [InlineData("POST", "?minimum=-1", null, "minimum must be 0 or more")]
    [InlineData("POST", "?minimum=5&maximum=4", null, "maximum must be between minimum and")]
    [InlineData("POST", "?maximum=9007199254740992", null, "9007199254740991")]
    [InlineData("POST", "?maximum=many", null, "the query")]
    [InlineData("POST", "?cycle=perhaps", null, "the query")]
    [InlineData("PUT", "", null, "The body must be a JSON object with next")]
    [InlineData("PUT", "", "{}", "The body must be a JSON object with next")]
    [InlineData("PUT", "", """{"next":0}""", "has the range 1 to 9007199254740991")]
    [InlineData("PUT", "?maximum=5", """{"next":6}""", "has the range 1 to 5")]
    [InlineData("PATCH", "", """{"add":"1"}""", "error is at $.add")]
    [InlineData("PUT", "", """{"next":1,"range":{}}""", "The body must be a JSON object with next, an integer, or range")]
    [InlineData("PUT", "", """{"range":{"minimum":3,"maximum":2}}""", "maximum must be between minimum and")]
    [InlineData("PATCH", "", """{"add":1,"return":{"first":1}}""", "The body must be a JSON object with add, an integer, or return")]
    [InlineData("PATCH", "", """{"return":{"first":1,"count":0}}""", "return.count must be 1 or more")]
    [InlineData("PATCH", "", """{"return":{"first":-3,"count":4}}""", "return.first must be 0 or more")]
    [InlineData("PATCH", "", "null", "The body must be a JSON object with add")]
    public async Task Invalid_sequence_request_returns_400_with_the_allowed_values(string method, string query, string? body, string expected)
    {
        await using var service = await TestService.StartAsync();

        var response = await service.Http.SendAsync(
            new HttpMethod(method), $"/v1/sequences/a{query}", body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"));

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response["detail"].ShouldContain(expected);
        (await service.Http.GetAsync("/v1/sequences/a"))["next"].ShouldBe("1");
    }

    [Fact]
    public async Task Invalid_sequence_name_is_rejected()
    {
        await using var service = await TestService.StartAsync();

        (await service.Http.GetAsync("/v1/sequences/"))["detail"].ShouldContain("The path does not end with a valid sequence name");
        (await service.Http.PostAsync($"/v1/sequences/{new string('a', 1025)}"))["detail"].ShouldContain("1,024");
    }
}
