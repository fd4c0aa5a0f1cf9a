using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Fencing;

/// <summary>Tests the middleware that rejects a request whose fencing token is lower than a previous one.</summary>
[Tier.Unit]
public sealed class FencingTokenTests
{
    [Fact]
    public async Task Request_with_a_stale_fencing_token_returns_412()
    {
        await using var app = await StartAsync();
        (await SendAsync(app, "42", "a")).StatusCode.ShouldBe(HttpStatusCode.OK);

        var problem = await (await SendAsync(app, "41", "a")).ShouldBeProblemAsync(HttpStatusCode.PreconditionFailed);

        // The response must not reveal the highest fencing token.
        problem.GetDetail().ShouldNotContain("42");
    }

    [Fact]
    public async Task Equal_and_higher_fencing_tokens_are_accepted_and_exposed_to_the_handler()
    {
        await using var app = await StartAsync();
        await SendAsync(app, "41", "a");
        await SendAsync(app, "41", "a"); // An equal token is accepted.

        (await (await SendAsync(app, "42", "a")).Content.ReadAsStringAsync()).ShouldBe("42 of a");
    }

    [Fact]
    public async Task Fencing_tokens_are_compared_per_resource()
    {
        await using var app = await StartAsync();
        await SendAsync(app, "42", "a");

        (await SendAsync(app, "1", "b")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await SendAsync(app, "41", "a")).StatusCode.ShouldBe(HttpStatusCode.PreconditionFailed);
    }

    [Fact]
    public async Task Path_identifies_the_resource_when_the_Fencing_Resource_header_is_absent()
    {
        await using var app = await StartAsync();
        await SendAsync(app, "42", resource: null, "/orders/1");

        (await (await SendAsync(app, "1", resource: null, "/orders/2")).Content.ReadAsStringAsync()).ShouldBe("1 of /orders/2");
        (await SendAsync(app, "41", resource: null, "/orders/1")).StatusCode.ShouldBe(HttpStatusCode.PreconditionFailed);
    }

    [Theory]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("4.2")]
    [InlineData("abc")]
    [InlineData("99999999999999999999")]
    public async Task Malformed_fencing_token_returns_400(string token)
    {
        await using var app = await StartAsync();
        await (await SendAsync(app, token, "a")).ShouldBeProblemAsync(HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Multiple_fencing_tokens_return_400()
    {
        await using var app = await StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, "/orders/1");
        request.Headers.Add(FencingHeaders.Token, ["41", "42"]);

        await (await app.Http.SendAsync(request)).ShouldBeProblemAsync(HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Missing_fencing_token_returns_428_only_when_a_token_is_required()
    {
        await using var app = await StartAsync();

        (await app.Http.GetStringAsync("/orders/1")).ShouldBe("none");
        await (await app.Http.GetAsync("/strict")).ShouldBeProblemAsync(HttpStatusCode.PreconditionRequired);
        (await SendAsync(app, "41", "a", "/strict")).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task RequireFencingToken_throws_when_the_middleware_is_missing()
    {
        await using var app = await TestApp.StartBareAsync(app => app.MapGet("/strict", () => "ok").RequireFencingToken(), _ => { });

        (await Should.ThrowAsync<InvalidOperationException>(() => SendAsync(app, "41", "a", "/strict"))).Message.ShouldContain("UseFencingTokens");
    }

    [Fact]
    public async Task Custom_fencing_token_store_can_reject_a_request()
    {
        await using var app = await StartAsync(services => services.AddSingleton<IFencingTokenStore, RejectingTokenStore>());

        await (await SendAsync(app, "42", "a")).ShouldBeProblemAsync(HttpStatusCode.PreconditionFailed);
    }

    private static Task<TestApp> StartAsync(Action<IServiceCollection>? services = null) => TestApp.StartBareAsync(
        app =>
        {
            app.UseFencingTokens();
            app.MapGet("/orders/{id}", (HttpContext context) =>
                context.Features.Get<IFencingTokenFeature>() is { } sent ? $"{sent.Token} of {sent.Resource}" : "none");
            app.MapGet("/strict", () => "ok").RequireFencingToken();
        },
        collection => services?.Invoke(collection));

    private static Task<HttpResponseMessage> SendAsync(TestApp app, string token, string? resource, string path = "/orders/1")
    {
        var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.Add(FencingHeaders.Token, token);
        if (resource is not null)
            request.Headers.Add(FencingHeaders.Resource, resource);
        return app.Http.SendAsync(request);
    }

    private sealed class RejectingTokenStore : IFencingTokenStore
    {
        public ValueTask<bool> TryAdvanceAsync(string resource, FencingToken token, CancellationToken cancellationToken) => new(false);
    }
}
