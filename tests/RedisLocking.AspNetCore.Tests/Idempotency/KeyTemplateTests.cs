using System.Net;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Mvc.ApiExplorer;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

[Tier.Unit]
public sealed class KeyTemplateTests
{
    private int _runs;

    [Theory]
    [InlineData("{header:x-requestid}")]
    [InlineData("{body:id}")]
    public async Task Request_runs_once_for_each_key_that_the_template_produces(string key)
    {
        await using var app = await StartAsync(new IdempotentAttribute { Key = key });

        int[] runNumbers = [await RunAsync(app, "a"), await RunAsync(app, "b"), await RunAsync(app, "a")];

        runNumbers.ShouldBe([1, 2, 1]);
        (await SendAsync(app, "a", amount: 2)).StatusCode.ShouldBe(HttpStatusCode.UnprocessableEntity);
    }

    [Fact]
    public async Task Missing_template_key_returns_400_with_the_placeholder()
    {
        await using var app = await StartAsync(new IdempotentAttribute { Key = "{header:x-requestid}", RequireKey = true });

        var response = await SendAsync(app, "");

        (await response.ShouldBeProblemAsync(HttpStatusCode.BadRequest)).GetDetail().ShouldBe("The value of {header:x-requestid} is missing or empty.");

        // The API description lists the header that the key is read from.
        var apiGroup = app.Services.GetRequiredService<IApiDescriptionGroupCollectionProvider>().ApiDescriptionGroups.Items.Single();
        apiGroup.Items.Single().ParameterDescriptions.Select(parameter => parameter.Name).ShouldBe(["payment", "x-requestid"]);
    }

    [Theory]
    [InlineData("{header:x-requestid}")]
    [InlineData("{form:id}")]
    [InlineData("{header:x-requestid}:{body:id}")]
    public async Task Every_request_runs_when_the_optional_key_is_absent(string key)
    {
        await using var app = await StartAsync(new IdempotentAttribute { Key = key, RequireKey = false });

        (await RunAsync(app, id: "")).ShouldBe(1);
        (await RunAsync(app, id: "")).ShouldBe(2);
    }

    [Theory]
    [InlineData("{body:request_id}", new[] { LogEventIds.PlaceholderNotInModel, LogEventIds.SucceededWithoutKey })]
    [InlineData("{header:x-request-id}", new[] { LogEventIds.SucceededWithoutKey })]
    [InlineData("{header:x-requestid}", new int[0])]
    public async Task Warning_is_logged_when_no_request_includes_the_optional_key(string key, int[] warnings)
    {
        await using var app = await StartAsync(new IdempotentAttribute { Key = key, RequireKey = false });

        await RunAsync(app, "a");
        await RunAsync(app, "");

        app.Logs.FromLibrary(LogLevel.Warning).Select(line => line.Id).ShouldBe(warnings);
    }

    [Fact]
    public async Task Request_with_only_some_parts_of_an_optional_key_returns_400()
    {
        await using var app = await StartAsync(new IdempotentAttribute { Key = "{header:x-tenant}:{body:id}" });

        var response = await SendAsync(app, "a");

        (await response.ShouldBeProblemAsync(HttpStatusCode.BadRequest)).GetDetail().ShouldBe("The value of {header:x-tenant} is missing or empty.");
        _runs.ShouldBe(0);
    }

    [Fact]
    public async Task Template_key_can_contain_braces()
    {
        await using var app = await StartAsync(new IdempotentAttribute { Key = "{header:x-requestid}" });

        int[] runNumbers = [await RunAsync(app, "{a}"), await RunAsync(app, "a"), await RunAsync(app, "{a}")];

        runNumbers.ShouldBe([1, 2, 1]);
    }

    [Theory]
    [InlineData("x-requestid", "has no placeholder")]
    [InlineData("{session:id}", "whose source 'session' is unknown")]
    public async Task Startup_fails_when_the_key_template_is_invalid(string key, string expectedError) =>
        (await Should.ThrowAsync<InvalidOperationException>(() => StartAsync(new IdempotentAttribute { Key = key }))).Message.ShouldContain(expectedError);

    [Theory]
    [InlineData("{body:computed}")]
    [InlineData("{body:ignored}")]
    [InlineData("{body:numbers}")]
    [InlineData("{body:payments.id}")]
    public async Task Startup_fails_when_the_key_has_no_value_before_model_binding(string key)
    {
        var error = await Should.ThrowAsync<InvalidOperationException>(
            () => TestApp.StartAsync(app => app.MapPost("/", (Batch batch) => "ran").RequireIdempotency(new IdempotentAttribute { Key = key })));

        error.Message.ShouldContain($"Its Key cannot use {key}");
    }

    private static async Task<HttpResponseMessage> SendAsync(TestApp app, string id, int amount = 1)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "")
        {
            Headers = { { "x-requestid", id } },
            Content = JsonContent.Create(new Payment(id, amount)),
        };
        return await app.Http.SendAsync(request);
    }

    private static async Task<int> RunAsync(TestApp app, string id)
    {
        var response = await SendAsync(app, id);
        return await response.Content.ReadFromJsonAsync<int>();
    }

    private Task<TestApp> StartAsync(IdempotentAttribute idempotent) => TestApp.StartBareAsync(
        app => app.MapPost("/", (Payment payment) => ++_runs).RequireIdempotency(idempotent),
        services => services.AddRedisLocksWithTestProvider().AddEndpointsApiExplorer());

    public sealed record Payment(string Id, int Amount);

    public sealed record Batch(string Source, int[] Numbers, Payment[] Payments)
    {
        public string Computed => $"{Source}-{Numbers.Length}";

        [JsonIgnore]
        public string? Ignored { get; set; }
    }
}
