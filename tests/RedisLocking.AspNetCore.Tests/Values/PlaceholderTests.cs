using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Tests each source of placeholder values.</summary>
[Tier.Unit]
public sealed class PlaceholderTests
{
    [Theory]
    [InlineData("a:{route:id}", "things/7", "a:7")]
    [InlineData("a:{route:ID}", "things/7", "a:7")]
    [InlineData("a:{id}", "things/7?id=8", "a:7")]
    [InlineData("a:{other}", "things/7?other=8", "a:8")]
    [InlineData("a:{query:other|trim|lower}", "things/7?OTHER=%20%C3%89T%C3%89%20", "a:été")]
    [InlineData("a:{id|upper}", "things/x", "a:X")]
    [InlineData("a:{id}", "things/a%3Ab", "a:a%3Ab")]
    [InlineData("a:{id}", "things/a%2525", "a:a%2525")]
    [InlineData("a:{maybe}", "maybe?maybe=9", "a:9")]
    [InlineData("a:{maybe}", "maybe/8?maybe=9", "a:8")]
    [InlineData("{{a}}", "things/7", "{a}")]
    public async Task Placeholder_reads_route_and_query_values(string template, string path, string name) =>
        (await GetLockNameAsync(template, http => http.GetAsync(path))).ShouldBe(name);

    [Fact]
    public async Task Header_placeholder_reads_the_request_header() =>
        (await GetLockNameAsync("a:{header:Idempotency-Key}", http =>
        {
            http.DefaultRequestHeaders.Add("idempotency-key", "k1");
            return http.GetAsync("things/7");
        })).ShouldBe("a:k1");

    [Fact]
    public async Task Cookie_placeholder_reads_the_request_cookie()
    {
        var name = await GetLockNameAsync("a:{cookie:basket}", http =>
        {
            http.DefaultRequestHeaders.Add("Cookie", "other=1; basket=b7");
            return http.GetAsync("things/7");
        });

        name.ShouldBe("a:b7");
    }

    [Theory]
    [InlineData("tenant", "{claim:tenant}")]
    [InlineData("sub", "{claim:sub}")]
    [InlineData(ClaimTypes.NameIdentifier, "{claim:sub}")]
    [InlineData(ClaimTypes.NameIdentifier, "{claim:" + ClaimTypes.NameIdentifier + "}")]
    public async Task Claim_placeholder_reads_the_user_claim(string type, string placeholder) =>
        (await GetLockNameAsync(placeholder, http => http.GetAsync("things/7"), new Claim(type, "me"))).ShouldBe("me");

    [Fact]
    public async Task Equal_duplicate_claims_are_treated_as_one()
    {
        var claim = new Claim(ClaimTypes.NameIdentifier, "me");

        (await GetLockNameAsync("{claim:sub}", http => http.GetAsync("things/7"), claim, claim)).ShouldBe("me");
    }

    [Fact]
    public async Task Form_placeholder_reads_URL_encoded_and_multipart_forms()
    {
        await using var app = await TestApp.StartAsync(app =>
            app.MapPost("/", ([FromForm] string name, ILockLease lease) => $"{name} {lease.Name}").DisableAntiforgery().RequireLock("a:{form:name|lower}"));

        using var urlEncoded = await app.Http.PostAsync("", new FormUrlEncodedContent([new("name", "Ann")]));
        (await urlEncoded.Content.ReadAsStringAsync()).ShouldBe("Ann a:ann");
        using var multipart = await app.Http.PostAsync("", new MultipartFormDataContent { { new StringContent("Bob"), "name" } });
        (await multipart.Content.ReadAsStringAsync()).ShouldBe("Bob a:bob");
    }

    [Fact]
    public async Task Body_placeholder_leaves_the_JSON_readable_for_model_binding()
    {
        await using var app = await TestApp.StartAsync(app =>
            app.MapPost("/", (Order order, ILockLease lease) => $"{order.User.Email} {lease.Name}").RequireLock("order:{body:user.email|trim|lower}"));

        using var response = await app.Http.PostJsonAsync("", """{"user":{"email":" Ann@Example.org"}}""");

        (await response.Content.ReadAsStringAsync()).ShouldBe(" Ann@Example.org order:ann@example.org");
    }

    [Theory]
    [InlineData("application/json")]
    [InlineData("application/json; charset=utf-8")]
    [InlineData("application/json; charset=\"UTF-8\"")]
    [InlineData("application/merge-patch+json")]
    public async Task Body_placeholder_accepts_all_JSON_content_types(string mediaType)
    {
        await using var app = await StartEchoAppAsync();

        using var response = await app.Http.PostJsonAsync("", """{"id":"7"}""", mediaType);

        (await response.Content.ReadAsStringAsync()).ShouldBe("""{"id":"7"}""");
        app.Locks.Acquired.ShouldBe(["a:7"]);
    }

    [Fact]
    public async Task Body_placeholder_reads_a_chunked_body()
    {
        await using var app = await StartEchoAppAsync(onKestrel: true);
        var text = $$"""{"more":"{{new string('x', 50_000)}}","id":"7"}""";

        using var request = new HttpRequestMessage(HttpMethod.Post, "");
        request.Content = new StringContent(text, new System.Net.Http.Headers.MediaTypeHeaderValue("application/json"));
        request.Headers.TransferEncodingChunked = true;
        using var response = await app.Http.SendAsync(request);

        (await response.Content.ReadAsStringAsync()).ShouldBe(text);
        app.Locks.Acquired.ShouldBe(["a:7"]);
    }

    [Fact]
    public async Task Body_placeholder_rewinds_an_already_buffered_body()
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.Use((context, next) =>
                {
                    context.Request.EnableBuffering();
                    return next(context);
                });
                pipeline.UseRouting();
                pipeline.UseLocking();
                pipeline.MapPost("/", EchoAsync).RequireLock("a:{body:id}");
            },
            services => services.AddRedisLocksWithTestProvider());

        using var response = await app.Http.PostJsonAsync("", """{"id":"7"}""");

        (await response.Content.ReadAsStringAsync()).ShouldBe("""{"id":"7"}""");
    }

    [Fact]
    public async Task Body_is_not_read_if_no_placeholder_refers_to_it()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", (HttpContext context) => context.Request.Body.CanSeek ? "buffered" : "not buffered").RequireLock("a:{query:id}"));

        using var response = await app.Http.PostJsonAsync("?id=7", "{");

        (await response.Content.ReadAsStringAsync()).ShouldBe("not buffered");
    }

    private static async Task<string> GetLockNameAsync(string template, Func<HttpClient, Task<HttpResponseMessage>> send, params Claim[] claims)
    {
        // A template is applied only to the route that has its parameter. Otherwise, the application would fail to start.
        var usesOptionalRoute = template.Contains("maybe", StringComparison.Ordinal);
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.UseRouting();
                pipeline.Use((context, next) =>
                {
                    context.User = new ClaimsPrincipal(new ClaimsIdentity(claims, "test"));
                    return next(context);
                });
                pipeline.UseLocking();
                pipeline.MapGet("/things/{id}", (string? other, ILockLease lease) => lease.Name.Value).RequireLock(usesOptionalRoute ? "unused" : template);
                pipeline.MapGet("/maybe/{maybe?}", (ILockLease lease) => lease.Name.Value).RequireLock(usesOptionalRoute ? template : "unused");
            },
            services => services.AddRedisLocksWithTestProvider());
        using var response = await send(app.Http);
        response.StatusCode.ShouldBe(HttpStatusCode.OK, await response.Content.ReadAsStringAsync());
        return await response.Content.ReadAsStringAsync();
    }

    private static Task<TestApp> StartEchoAppAsync(bool onKestrel = false) =>
        TestApp.StartAsync(app => app.MapPost("/", EchoAsync).RequireLock("a:{body:id}"), onKestrel: onKestrel);

    private static async Task EchoAsync(HttpContext context) =>
        await context.Response.WriteAsync(await new StreamReader(context.Request.Body).ReadToEndAsync());

    private sealed record Order(Customer User);

    private sealed record Customer(string Email);
}
