using System.Net;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.AspNetCore.Tests.Hosting;
using static RedisLocking.AspNetCore.Tests.Idempotency.CallerApp;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests which differences between two requests with the same key and content prevent a replay.</summary>
[Tier.Unit]
public sealed class CallerComparisonTests
{
    private const string RandomKey = "5d0f6c1e-8a3b-4c2d-9e7f-0123456789ab";
    private const string OrderNumber = "order-1001";
    private const string Ann = $"{SignIn}sub=ann";

    // In each list of headers, # is 1 in the first request and 2 in the second.
    [Theory]
    [InlineData(RandomKey, $"{Ann};tid=#")]
    [InlineData(RandomKey, $"{Ann};org_id=#")]
    [InlineData(RandomKey, $"{Ann};http://schemas.microsoft.com/identity/claims/tenantid=#")]
    [InlineData(RandomKey, Ann, "__tenant__: #")]
    [InlineData(RandomKey, "X-Organization-Id: #")]
    [InlineData(RandomKey, "Authorization: Bearer #")]
    [InlineData(RandomKey, "Authorization: Basic #")]
    [InlineData(RandomKey, "Authorization: secret#")]
    [InlineData(RandomKey, "X-Api-Key: #")]
    [InlineData(RandomKey, "Ocp-Apim-Subscription-Key: #")]
    [InlineData(OrderNumber, Ann, "Host: shop#.test")]
    [InlineData(OrderNumber, Ann, "Host: backend", "X-Forwarded-Host: shop#.test")]
    [InlineData(OrderNumber, Ann, "X-Branch: #")]
    [InlineData(OrderNumber, Ann, "Cookie: __tenant=#")]
    [InlineData(OrderNumber, "X-Partner: #")]
    [InlineData(OrderNumber, "X-Forwarded-User: #")]
    [InlineData(OrderNumber, "Authorization: HMAC id=#")]
    [InlineData(OrderNumber, "Cookie: guest=#")]
    [InlineData(OrderNumber, "X-Signature: #")]
    [InlineData(OrderNumber, "X-Nonce: #", "Cookie: guest=7")]
    [InlineData(OrderNumber, "X-Signature: #", "X-Api-Key: ")]
    [InlineData(OrderNumber, "X-Signature: same", "X-Api-Key: #")]
    [InlineData(OrderNumber, "Signature: keyId=#", "X-Api-Key: gateway")]
    [InlineData(OrderNumber, "Signature-Input: sig=();keyid=#", "X-Api-Key: gateway")]
    [InlineData($"claim-{RandomKey}", "Cookie: guest=#")]
    public async Task Request_from_another_caller_returns_422_and_the_first_caller_is_still_replayed(string key, params string[] headers)
    {
        await using var app = await StartAsync();
        var first = await app.OrderAsync(key, Number(headers, 1)).ReadTextAsync();

        (await app.OrderAsync(key, Number(headers, 2)).GetStatusAsync()).ShouldBe(422);

        (await app.OrderAsync(key, Number(headers, 1)).ReadTextAsync()).ShouldBe(first);
    }

    [Theory]
    [InlineData(RandomKey, "Host: shop#.test", "Cookie: session=#", "X-Signature: #", "X-Branch: #")]
    [InlineData(RandomKey, "Authorization: HMAC id=ann, signature=#")]
    [InlineData(RandomKey, $"{Ann};tid=north;jti=#;https://tenant.example.org/roles=#", "X-Api-Key: #")]
    [InlineData(OrderNumber, $"{Ann};jti=#", "Cookie: session=#", "X-XSRF-TOKEN: #")]
    [InlineData(OrderNumber, "Host: 10.0.0.#:808#")]
    [InlineData(OrderNumber, "Host: [fd00::#]")]
    [InlineData(OrderNumber, "Host: backend#", "X-Forwarded-Host: shop.test", "X-Forwarded-For: 192.0.2.#")]
    [InlineData(OrderNumber, "X-Original-Host: backend#", "X-Original-For: 192.0.2.1:500#", "X-Real-IP: 192.0.2.#")]
    [InlineData(OrderNumber, "traceparent: #", "X-Request-Id: #", "X-Retry-Count: #", "X-Timestamp: #", "User-Agent: app/#")]
    [InlineData(OrderNumber, "X-Amz-Cf-Id: #", "X-Azure-ClientIP: 192.0.2.#", "X-Varnish: #", "x-datadog-parent-id: #", "newrelic: #")]
    [InlineData(OrderNumber, "X-Client-Port: 500#", "CloudFront-Viewer-Address: 192.0.2.1:500#", "Rndr-Id: #", "X-Timer: S#")]
    [InlineData(OrderNumber, "X-Api-Key: ann", "X-Timestamp: #", "X-Signature: #", "X-Nonce: #")]
    [InlineData(OrderNumber, "Authorization: Partner ann", "X-Hub-Signature-256: #")]
    [InlineData(OrderNumber, "Cookie: guest=7; _ga=#; AWSALB=#")]
    public async Task Retry_is_replayed_despite_values_that_change_between_attempts(string key, params string[] headers)
    {
        await using var app = await StartAsync();

        var first = await app.OrderAsync(key, Number(headers, 1)).ReadTextAsync();

        (await app.OrderAsync(key, Number(headers, 2).Reverse()).ReadTextAsync()).ShouldBe(first);
    }

    [Theory]
    [InlineData(RandomKey, "X-Api-Key: ann")]
    [InlineData(OrderNumber, "Cookie: guest=ann")]
    public async Task Requests_with_and_without_a_credential_do_not_share_a_response(string key, string credential)
    {
        await using var app = await StartAsync();
        await app.OrderAsync(key, [credential]).ReadTextAsync();
        await app.OrderAsync(key, [], "branch-orders").ReadTextAsync();

        (await app.OrderAsync(key, []).GetStatusAsync()).ShouldBe(422);
        (await app.OrderAsync(key, [credential], "branch-orders").GetStatusAsync()).ShouldBe(422);
    }

    [Fact]
    public async Task Header_that_is_bound_to_a_model_property_is_compared()
    {
        await using var app = await StartAsync();
        await app.OrderAsync(OrderNumber, [Ann, "X-Branch: 1"], "branch-orders").ReadTextAsync();

        (await app.OrderAsync(OrderNumber, [Ann, "X-Branch: 2"], "branch-orders").GetStatusAsync()).ShouldBe(422);
    }

    [Fact]
    public async Task Rejection_does_not_advise_a_new_key_and_one_warning_names_the_Caller_option()
    {
        await using var app = await StartAsync();
        await app.OrderAsync(OrderNumber, ["X-Api-Key: ann"]).ReadTextAsync();

        using var second = await app.OrderAsync(OrderNumber, ["X-Api-Key: bob"]);
        using var third = await app.OrderAsync(OrderNumber, ["X-Api-Key: eve"]);

        (await second.ShouldBeProblemAsync(HttpStatusCode.UnprocessableEntity)).GetDetail().ShouldNotContain("new");
        var warning = app.Logs.FromLibrary(LogLevel.Warning).ShouldHaveSingleItem();
        warning.Id.ShouldBe(LogEventIds.KeyUsedByOtherCaller);
        warning.Text.ShouldContain("IdempotencyOptions.Caller");
    }

    [Fact]
    public async Task Caller_option_separates_the_callers_and_turns_off_the_comparison()
    {
        await using var app = await StartAsync(options => options.Caller = context => context.Request.Headers["X-Partner"].ToString());
        var ann = await app.OrderAsync(OrderNumber, ["X-Partner: ann", "X-Api-Key: 1"]).ReadTextAsync();

        (await app.OrderAsync(OrderNumber, ["X-Partner: bob"]).ReadTextAsync()).ShouldNotBe(ann);
        (await app.OrderAsync(OrderNumber, ["X-Partner: ann", "X-Api-Key: 2"]).ReadTextAsync()).ShouldBe(ann);
        app.Logs.FromLibrary(LogLevel.Warning).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(RandomKey, true)]
    [InlineData("5D0F6C1E8A3B4C2D9E7F0123456789AB", true)]
    [InlineData("017f22e2-79b0-7cc3-98c4-dc0c0c07398f", true)]
    [InlineData("01ARZ3NDEKTSV4RRFFQ69G5FAV", true)]
    [InlineData("CfDJ8NrAkSwOx1dJgk5Cw0n1vXr-3hQ_u7T9bLm2YcE4sZp6KaW8oRiD0fGjHtNqUeVy5B7xM1lP3S", true)]
    [InlineData("2ed6657d-e927-568b-95e1-2665a8aea6a2", false)] // Version 5 is derived from a name.
    [InlineData("00000000-0000-0000-0000-000000001001", false)]
    [InlineData("01000000000000000000001001", false)]
    [InlineData($"{RandomKey}-1001", false)]
    [InlineData(OrderNumber, false)]
    public void Only_a_random_UUID_a_ULID_or_an_antiforgery_token_is_a_random_key(string key, bool isRandom) => RandomKeys.IsRandom(key).ShouldBe(isRandom);

    private static IEnumerable<string> Number(string[] headers, int request) =>
        headers.Select(header => header.Replace("#", $"{request}", StringComparison.Ordinal));
}
