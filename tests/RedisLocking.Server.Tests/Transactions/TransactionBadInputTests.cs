using System.Net;
using System.Text;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Transactions;

/// <summary>Tests the error responses for invalid transactions, which must never be 500.</summary>
[Tier.Unit]
public sealed class TransactionBadInputTests
{
    [Theory]
    [InlineData("", "The body must be a JSON object")]
    [InlineData("null", "The body must be a JSON object")]
    [InlineData("[]", "The body must be a JSON object")]
    [InlineData("{}", "The body: A transaction needs at least one comparison or operation")]
    [InlineData("""{"if":[]}""", "error is at $.if")]
    [InlineData("""{"then":{}}""", "error is at $.then")]
    [InlineData("""{"then":[null]}""", "then[0] must be an operation")]
    [InlineData("""{"then":[{}]}""", "then[0] must be an operation")]
    [InlineData("""{"then":[{"op":"get"}]}""", "then[0] must be an operation")]
    [InlineData("""{"then":[{"op":"get","key":"a","value":1}]}""", "then[0] must be an operation")]
    [InlineData("""{"then":[{"op":"put","key":"a"}]}""", "then[0] must be an operation")]
    [InlineData("""{"then":[{"op":"increment","key":"a"}]}""", "then[0] must be an operation")]
    [InlineData("""{"then":[{"op":"get","key":"a"},{"op":"get","key":""}]}""", "then[1]: A key must not be empty")]
    [InlineData("""{"then":[{"op":"get","key":"\ud800"}]}""", "The body must be a JSON object")]
    [InlineData(
        """{"then":[{"op":"put","key":"a","value":"\ud800"}]}""",
        "then[0].value contains a string with half of a surrogate pair")]
    [InlineData("""{"then":[{"op":"put","key":"a","value":{"b":1,"b":2}}]}""", "The body must be a JSON object")]
    [InlineData("""{"then":[{"op":"group","key":"{a}"}]}""", "then[0]: A group name must not contain braces")]
    [InlineData("""{"else":[{"op":"transaction","transaction":{"then":[{"op":"get"}]}}]}""", "else[0].transaction.then[0] must be an operation")]
    [InlineData("""{"else":[{"op":"transaction","key":"a","transaction":{"then":[]}}]}""", "else[0] must be an operation")]
    [InlineData("""{"compare":[null]}""", "compare[0] must be a comparison")]
    [InlineData("""{"compare":[{"target":"size","key":"a","operator":"equal","operand":1}]}""", "compare[0] must be a comparison")]
    [InlineData("""{"compare":[{"target":"value","key":"a","operator":"=","operand":1}]}""", "compare[0] must be a comparison")]
    [InlineData("""{"compare":[{"target":"value","key":"a","operator":"equal"}]}""", "compare[0] must be a comparison")]
    [InlineData(
        """{"compare":[{"target":"value","key":"a","operator":"greater","operand":true}]}""",
        "compare[0]: The value of 'a' is compared as JSON, which supports only Equal and NotEqual")]
    [InlineData(
        """{"compare":[{"target":"value","key":"a","operator":"equal","operand":["\udc00"]}]}""",
        "compare[0].operand contains a string with half of a surrogate pair")]
    [InlineData("""{"then":[{"op":"next","key":"a","count":0}]}""", "then[0]: count must be 1 or more")]
    [InlineData("""{"then":[{"op":"get","key":"a","count":1}]}""", "then[0] has a count, which only \"next\" can have")]
    [InlineData("""{"compare":[{"target":"version","key":"a","operator":"equal","operand":"1"}]}""", "compare[0] must be a comparison")]
    [InlineData(
        """{"compare":[{"target":"version","key":"a","operator":"equal","operand":-1}]}""",
        "compare[0]: The Version of 'a' must be compared with an integer")]
    [InlineData(
        """{"compare":[{"target":"version","key":"a","operator":"equal","operand":1.5}]}""",
        "compare[0]: The Version of 'a' must be compared with an integer")]
    [InlineData(
        """{"compare":[{"target":"value","key":"a","operator":"equal","operand":1e400}]}""",
        "compare[0]: The value of 'a' must be compared with a finite number")]
    [InlineData(
        """{"compare":[{"target":"value","key":"a","operator":"equal","operand":9007199254740993}]}""",
        "compare[0]: The value of 'a' is compared as a double")]
    [InlineData("""{"compare":[{"target":"value","key":"a","operator":"equal","operand":"\udc00"}]}""", "compare[0].operand has half of a surrogate pair")]
    public async Task Invalid_transaction_returns_400_with_the_location_of_the_error(string body, string expected)
    {
        await using var service = await TestService.StartAsync();

        var response = await PostAsync(service, body);

        response.Status.ShouldBe(HttpStatusCode.BadRequest);
        response.Problem.ShouldBe("bad-request");
        response["detail"].ShouldContain(expected);
    }

    [Theory]
    [InlineData(1000, HttpStatusCode.OK)]
    [InlineData(1001, HttpStatusCode.BadRequest)]
    public async Task Transaction_is_limited_to_1000_operations(int operations, HttpStatusCode expected)
    {
        await using var service = await TestService.StartAsync();

        var puts = Enumerable.Range(0, operations).Select(index => $$$"""{"op":"put","key":"{{{index}}}","value":{{{index}}}}""");
        var response = await PostAsync(service, CreateTransactionJson(puts));

        response.Status.ShouldBe(expected);
        if (expected == HttpStatusCode.BadRequest)
            response["detail"].ShouldContain("1001 operations; at most 1000");
    }

    [Theory]
    [InlineData(16, HttpStatusCode.OK)]
    [InlineData(17, HttpStatusCode.BadRequest)]
    [InlineData(100, HttpStatusCode.BadRequest)]
    public async Task Transaction_nesting_is_limited_to_16_levels_regardless_of_value_depth(int levels, HttpStatusCode expected)
    {
        await using var service = await TestService.StartAsync();
        var body = $$"""{"then":[{"op":"put","key":"a","value":{{new string('[', 64)}}{{new string(']', 64)}}}]}""";
        for (var level = 1; level < levels; level++)
            body = CreateTransactionJson([$$$"""{"op":"transaction","transaction":{{{body}}}}"""]);

        (await PostAsync(service, body)).Status.ShouldBe(expected);
    }

    [Theory]
    [InlineData(1024 * 1024, 1, HttpStatusCode.OK)]
    [InlineData((1024 * 1024) + 1, 1, HttpStatusCode.BadRequest)]
    [InlineData(1024 * 1024, 4, HttpStatusCode.RequestEntityTooLarge)]
    public async Task Value_is_limited_to_1_MB_and_a_transaction_to_4_MB(int bytes, int values, HttpStatusCode expected)
    {
        await using var service = await TestService.StartAsync();
        var text = new string('a', bytes - 2); // The quotation marks count toward the size.

        var puts = Enumerable.Range(0, values).Select(key => $$"""{"op":"put","key":"{{key}}","value":"{{text}}"}""");
        (await PostAsync(service, CreateTransactionJson(puts))).Status
            .ShouldBe(expected);
    }

    private static string CreateTransactionJson(IEnumerable<string> operations) => $$"""{"then":[{{string.Join(',', operations)}}]}""";

    private static Task<ServiceResponse> PostAsync(TestService service, string body) =>
        service.Http.PostAsync("/v1/kv", new StringContent(body, Encoding.UTF8, "application/json"), ("Expect", "100-continue"));
}
