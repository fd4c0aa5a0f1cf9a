using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.Optimistic;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Optimistic;

/// <summary>Tests optimistic concurrency over HTTP with <c>ETag</c>, <c>If-Match</c>, and <c>If-None-Match</c>.</summary>
[Tier.Unit]
public sealed class ETagTests
{
    [Fact]
    public async Task Wildcard_If_Match_header_returns_412_without_an_ETag_for_a_missing_entry()
    {
        await using var app = await StartAsync();

        var response = await PutAndExpectAsync(app, "one", "*", HttpStatusCode.PreconditionFailed);

        response.Headers.ETag.ShouldBeNull();
    }

    [Fact]
    public async Task Write_with_the_current_ETag_succeeds_and_returns_a_new_ETag()
    {
        await using var app = await StartAsync();
        await app.Http.PostAsJsonAsync("/pages/a", "one");

        var read = await app.Http.GetAsync("/pages/a");
        var written = await PutAndExpectAsync(app, "two", read.Headers.ETag!.ToString(), HttpStatusCode.OK);

        written.Headers.ETag.ShouldNotBe(read.Headers.ETag);
        (await app.Http.GetFromJsonAsync<string>("/pages/a")).ShouldBe("two");
    }

    [Fact]
    public async Task Stale_ETag_returns_412_with_the_current_ETag()
    {
        await using var app = await StartAsync();
        await app.Http.PostAsJsonAsync("/pages/a", "one");
        var read = await app.Http.GetAsync("/pages/a");
        await PutAndExpectAsync(app, "two", read.Headers.ETag!.ToString(), HttpStatusCode.OK);

        var stale = await PutAndExpectAsync(app, "three", read.Headers.ETag!.ToString(), HttpStatusCode.PreconditionFailed);

        var current = await app.Http.GetAsync("/pages/a");
        stale.Headers.ETag.ShouldBe(current.Headers.ETag);

        // The response must not reveal the current value.
        (await stale.ShouldBeProblemAsync(HttpStatusCode.PreconditionFailed)).GetDetail().ShouldNotContain("two");
    }

    [Fact]
    [Tier.System]
    public async Task ETag_that_nginx_weakened_matches_only_the_current_version()
    {
        await using var app = await StartAsync(onKestrel: true);
        await using var proxy = await CompressingProxy.StartAsync(app.Address);
        await app.Http.PostAsJsonAsync("/pages/a", "one");

        var tag = (await proxy.Http.GetAsync("/pages/a")).Headers.ETag!;
        tag.IsWeak.ShouldBeTrue();
        proxy.Http.DefaultRequestHeaders.IfMatch.Add(tag);

        (await proxy.Http.PutAsJsonAsync("/pages/a", "two")).StatusCode.ShouldBe(HttpStatusCode.OK);
        var stale = await proxy.Http.PutAsJsonAsync("/pages/a", "three");
        (await stale.ShouldBeProblemAsync(HttpStatusCode.PreconditionFailed)).GetDetail().ShouldContain("was modified");
        (await app.Http.GetFromJsonAsync<string>("/pages/a")).ShouldBe("two");
    }

    [Theory]
    [InlineData("W/\"abc\"")]
    [InlineData("\"1-gzip\"")]
    [InlineData("\"abc\"")]
    [InlineData("\"0\"")]
    [InlineData("\"99999999999999999999\"")]
    public async Task ETag_that_is_not_a_valid_version_returns_412(string tag)
    {
        await using var app = await StartAsync();
        await app.Http.PostAsJsonAsync("/pages/a", "one");

        var response = await PutAndExpectAsync(app, "two", tag, HttpStatusCode.PreconditionFailed);

        (await response.ShouldBeProblemAsync(HttpStatusCode.PreconditionFailed)).GetDetail().ShouldContain("is not a version");
    }

    [Theory]
    [InlineData("abc")]
    [InlineData("\"1\", \"2\"")]
    public async Task If_Match_header_that_is_not_a_single_entity_tag_returns_400(string header)
    {
        await using var app = await StartAsync();
        await PutAndExpectAsync(app, "two", header, HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Missing_If_Match_header_returns_428_when_it_is_required()
    {
        await using var app = await StartAsync();
        await (await app.Http.PutAsJsonAsync("/pages/a", "one")).ShouldBeProblemAsync(HttpStatusCode.PreconditionRequired);
    }

    [Fact]
    public async Task Matching_If_None_Match_header_returns_304()
    {
        await using var app = await StartAsync();
        await app.Http.PostAsJsonAsync("/pages/a", "one");
        var read = await app.Http.GetAsync("/pages/a");
        using var conditionalRequest = new HttpRequestMessage(HttpMethod.Get, "/pages/a");
        conditionalRequest.Headers.IfNoneMatch.Add(read.Headers.ETag!);

        (await app.Http.SendAsync(conditionalRequest)).StatusCode.ShouldBe(HttpStatusCode.NotModified);
    }

    [Fact]
    public async Task Read_of_a_missing_entry_returns_404()
    {
        await using var app = await StartAsync();

        (await app.Http.GetAsync("/pages/nothing")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Conflict_without_If_Match_returns_409_and_a_store_outage_returns_503()
    {
        await using var app = await StartAsync();
        await app.Http.PostAsJsonAsync("/pages/a", "one");

        await (await app.Http.PostAsJsonAsync("/pages/a", "two")).ShouldBeProblemAsync(HttpStatusCode.Conflict);

        var down = await app.Http.PostAsJsonAsync("/down", "");
        await down.ShouldBeProblemAsync(HttpStatusCode.ServiceUnavailable);
        down.Headers.RetryAfter.ShouldNotBeNull();
    }

    [Theory]
    [InlineData("/pages/a")]
    [InlineData("/optional/a")]
    [InlineData("/group/a")]
    public async Task Wildcard_If_None_Match_creates_an_entry_but_never_overwrites_it(string path)
    {
        await using var app = await StartAsync();
        app.Http.DefaultRequestHeaders.Add("If-None-Match", "*");

        (await app.Http.PutAsJsonAsync(path, "one")).StatusCode.ShouldBe(HttpStatusCode.OK);
        var problem = await (await app.Http.PutAsJsonAsync(path, "two")).ShouldBeProblemAsync(HttpStatusCode.PreconditionFailed);

        problem.GetProperty("title").GetString().ShouldBe("The entry already exists");
        (await app.Services.GetRequiredService<IVersionedStore>().GetValueAsync<string>("a")).ShouldBe("one");
    }

    [Theory]
    [InlineData("PUT", "/pages/a", "\"7\"")]
    [InlineData("PUT", "/unbound", "*")]
    [InlineData("DELETE", "/group/a", "*")]
    public async Task If_None_Match_does_not_satisfy_RequireIfMatch_if_the_handler_would_ignore_it(string method, string path, string tag)
    {
        await using var app = await StartAsync();
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = JsonContent.Create("one") };
        request.Headers.Add("If-None-Match", tag);

        await (await app.Http.SendAsync(request)).ShouldBeProblemAsync(HttpStatusCode.PreconditionRequired);
    }

    private static async Task<IResult> PutAsync(string id, [Microsoft.AspNetCore.Mvc.FromBody] string page, IfMatch ifMatch, IVersionedStore store) =>
        (await store.PutAsync(id, page, ifMatch.Expected)).ToHttpResult();

    private static Task<TestApp> StartAsync(bool onKestrel = false) => TestApp.StartBareAsync(
        app =>
        {
            app.UseExceptionHandler();
            app.MapGet("/pages/{id}", async (string id, IVersionedStore store) => (await store.GetAsync<string>(id)).ToHttpResult());
            app.MapPut("/pages/{id}", PutAsync).RequireIfMatch();
            app.MapPut("/optional/{id}", PutAsync);
            app.MapGroup("/group").RequireIfMatch().Map("/{id}", PutAsync);
            app.MapPut("/unbound", () => "overwritten").RequireIfMatch();
            app.MapPost("/pages/{id}", async (string id, [Microsoft.AspNetCore.Mvc.FromBody] string page, IfMatch ifMatch, IVersionedStore store) =>
                (await store.PutAsync(id, page, ifMatch.IsGiven ? ifMatch.Expected : Expected.Absent)).ToHttpResult());
            app.MapPost("/down", string () => throw new StoreUnavailableException("a", "it is down", mayHaveHappened: true));
        },
        services => services.AddInMemoryOptimisticStore().AddVersionedStoreExceptionHandler(),
        onKestrel);

    private static async Task<HttpResponseMessage> PutAndExpectAsync(TestApp app, string page, string tag, HttpStatusCode expected)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/pages/a") { Content = JsonContent.Create(page) };
        request.Headers.TryAddWithoutValidation("If-Match", tag);
        var response = await app.Http.SendAsync(request);
        response.StatusCode.ShouldBe(expected);
        return response;
    }
}
