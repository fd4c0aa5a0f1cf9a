using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Values;

[Tier.Unit]
public sealed class ListTests
{
    [Theory]
    [InlineData("?id=7", "order:7")]
    [InlineData("?id=8&id=0&id=08", "order:0", "order:8")]
    public async Task Each_element_of_a_list_is_locked_in_one_acquisition(string query, params string[] expected)
    {
        await using var app = await StartAsync();

        await app.Http.PostAsync($"orders{query}", content: null).ReadTextAsync();

        app.Locks.Acquired.Order(StringComparer.Ordinal).ShouldBe(expected);
        app.Locks.Attempts.Count.ShouldBe(1);
        app.Locks.Released.ShouldBe(expected.Length);
    }

    [Fact]
    public async Task A_template_with_two_lists_locks_each_combination()
    {
        await using var app = await StartAsync();

        await app.Http.PostAsync("seats?row=1&row=2&seat=3&seat=4", content: null).ReadTextAsync();

        app.Locks.Acquired.Order(StringComparer.Ordinal).ShouldBe(["1:3", "1:4", "2:3", "2:4"]);
    }

    [Fact]
    public async Task A_form_key_without_indexes_locks_the_elements_of_nested_lists()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", ([FromForm] Shipment shipment) => "ran").RequireLock("order:{form:parcels.ids}").DisableAntiforgery());
        using var form = new FormUrlEncodedContent([new("parcels[0].ids[0]", "7"), new("parcels[0].ids[1]", "8"), new("parcels[1].ids[0]", "9")]);

        await app.Http.PostAsync("", form).ReadTextAsync();

        app.Locks.Acquired.Order(StringComparer.Ordinal).ShouldBe(["order:7", "order:8", "order:9"]);
    }

    [Fact]
    public async Task A_list_of_more_than_500_values_is_rejected_and_not_run_without_locks()
    {
        await using var app = await StartAsync();

        await PostIdsAsync(500).ReadTextAsync();
        var problem = await (await PostIdsAsync(501)).ShouldBeProblemAsync(HttpStatusCode.BadRequest);

        app.Locks.Acquired.Count.ShouldBe(500);
        problem.GetDetail().ShouldBe("The value of {body:ids} has too many elements: the lists of a request can produce at most 500 locks.");

        Task<HttpResponseMessage> PostIdsAsync(int count) =>
            app.Http.PostJsonAsync("batch", $$"""{"ids":[{{string.Join(',', Enumerable.Range(0, count))}}]}""");
    }

    [Theory]
    [InlineData(WhenValueIsMissing.Proceed)]
    [InlineData(WhenValueIsMissing.Reject)]
    public async Task A_list_does_not_affect_an_optional_value_that_the_request_omits(WhenValueIsMissing whenMissing)
    {
        var locked = new LockedAttribute("order:{body:ids}", "coupon:{body:coupon}", "basket:{cookie:basket}")
        {
            OptionalValues = ["body:coupon", "cookie:basket"],
            WhenValueIsMissing = whenMissing,
        };
        await using var app = await TestApp.StartAsync(app => app.MapPost("/", (Batch batch) => "ran").RequireLock(locked));

        await app.Http.PostJsonAsync("", """{"ids":[7,8]}""").ReadTextAsync();

        app.Locks.Acquired.Order(StringComparer.Ordinal).ShouldBe(["order:7", "order:8"]);
    }

    [Fact]
    public async Task A_request_with_a_valid_list_is_rejected_with_the_placeholder_that_is_missing()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", [Locked("order:{body:ids}", "coupon:{body:coupon}", WhenValueIsMissing = WhenValueIsMissing.Reject)] (Batch batch) =>
                "ran"));

        var problem = await (await app.Http.PostJsonAsync("", """{"ids":[7,8]}""")).ShouldBeProblemAsync(HttpStatusCode.BadRequest);

        problem.GetDetail().ShouldBe("The value of {body:coupon} is missing or empty.");
    }

    [Fact]
    public async Task Startup_fails_with_a_remedy_that_locks_when_a_placeholder_passes_through_a_JSON_list()
    {
        var failure = await Should.ThrowAsync<InvalidOperationException>(
            () => TestApp.StartAsync(app => app.MapPost("/", (Shipment shipment) => "ran").RequireLock("order:{body:parcels.ids}")));

        failure.Message.ShouldContain("{body:parcels.ids} cannot be read, because it passes through a JSON list");
        failure.Message.ShouldContain("a get-only property");
        failure.Message.ShouldNotContain(nameof(WhenValueIsMissing.Proceed));
    }

    private static Task<TestApp> StartAsync() => TestApp.StartAsync(app =>
    {
        app.MapPost("orders", [Locked("order:{id}")] ([FromQuery] int[] id) => "ran");
        app.MapPost("seats", [Locked("{row}:{seat}")] ([FromQuery] int[] row, [FromQuery] int[] seat) => "ran");
        app.MapPost("batch", [Locked("order:{body:ids}")] (Batch batch) => "ran");
    });

    public sealed record Batch(IReadOnlyList<int> Ids, int Coupon);

    public sealed record Shipment(IReadOnlyList<Parcel> Parcels);

    public sealed record Parcel(IReadOnlyList<int> Ids);
}
