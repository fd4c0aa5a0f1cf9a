using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>
/// Verifies that, if <see cref="LockPolicies.AcceptAnyValue"/> is false, a request without a valid lock name is rejected with an error that never
/// includes the value.
/// </summary>
[Tier.Unit]
public sealed class BadInputTests
{
    private const string Secret = "s3cret";

    public static TheoryData<string, string> InvalidBodies => new()
    {
        { """{}""", "{body:user.email} is missing or empty" },
        { """{"user":{}}""", "{body:user.email} is missing or empty" },
        { """{"user":null}""", "{body:user.email} is missing or empty" },
        { """{"user":{"email":null}}""", "{body:user.email} is missing or empty" },
        { """{"user":{"email":""}}""", "{body:user.email} is missing or empty" },
        { """{"user":{"email":"  "}}""", "{body:user.email} is missing or empty" },
        { """{"user":"s3cret"}""", "{body:user.email} is not inside an object" },
        { """["s3cret"]""", "{body:user.email} is not inside an object" },
        { """{"user":{"email":["s3cret"]} }""", "{body:user.email} is an array or an object" },
        { """{"user":{"email":{"x":"s3cret"}} }""", "{body:user.email} is an array or an object" },
        { """{"user":{"email":"s3cret\n"}}""", "{body:user.email} contains a control character" },
        { """{"user":{"email":"s3cret\u0000"}}""", "{body:user.email} contains a control character" },
        { """{"user":{"email":"s3cret}"}}""", "{body:user.email} contains a brace" },
        { """{"user":{"email":"{ s3cret"}}""", "{body:user.email} contains a brace" },
        { "{\"user\":{\"email\":\"" + new string('x', 10_240) + Secret + "\"}}", "{body:user.email} makes the name of the lock longer than 1024 bytes" },
        { """{"user":{"email":"s3cret\ud800"}}""", "not valid JSON" },
        { """{"user":{"email":"s3cret"}""", "not valid JSON" },
        { """{"user":{"email":"s3cret"}} s3cret""", "not valid JSON" },
        { Secret, "not valid JSON" },
        { "", "not valid JSON" },
        { "null", "{body:user.email} is missing or empty" },
    };

    [Theory]
    [MemberData(nameof(InvalidBodies))]
    public async Task Body_without_a_valid_value_returns_400(string body, string rule)
    {
        await using var app = await StartAsync();

        using var response = await app.Http.PostJsonAsync("body", body);

        var problem = await response.ShouldBeProblemAsync(HttpStatusCode.BadRequest);
        problem.GetDetail().ShouldContain(rule);
        await ShouldNotLeakOrLockAsync(app, response);
    }

    [Theory]
    [InlineData("text/plain")]
    [InlineData("application/xml")]
    [InlineData("application/json; charset=utf-16")]
    [InlineData("application/x-www-form-urlencoded")]
    public async Task Body_with_a_non_JSON_content_type_returns_415(string mediaType)
    {
        await using var app = await StartAsync();

        using var response = await app.Http.PostJsonAsync("body", """{"user":{"email":"s3cret"}}""", mediaType);

        await response.ShouldBeProblemAsync(HttpStatusCode.UnsupportedMediaType);
        await ShouldNotLeakOrLockAsync(app, response);
    }

    [Fact]
    public async Task Request_without_a_required_body_returns_415()
    {
        await using var app = await StartAsync();

        using var response = await app.Http.PostAsync("body", content: null);

        await response.ShouldBeProblemAsync(HttpStatusCode.UnsupportedMediaType);
    }

    [Theory]
    [InlineData(200, HttpStatusCode.OK)]
    [InlineData(201, HttpStatusCode.RequestEntityTooLarge)]
    [InlineData(100_000, HttpStatusCode.RequestEntityTooLarge)]
    public async Task Body_above_MaxBodyBytes_returns_413(int bytes, HttpStatusCode status)
    {
        await using var app = await StartAsync(locking => locking.MaxBodyBytes = 200, onKestrel: true);
        var body = """{"user":{"email":"ann"}}""".PadRight(bytes);

        using var withLength = await app.Http.PostJsonAsync("body", body);
        withLength.StatusCode.ShouldBe(status);
        using var request = new HttpRequestMessage(HttpMethod.Post, "body") { Content = new StringContent(body, Encoding.UTF8, "application/json") };
        request.Headers.TransferEncodingChunked = true;
        using var chunked = await app.Http.SendAsync(request);
        chunked.StatusCode.ShouldBe(status);

        if (status != HttpStatusCode.OK)
            (await chunked.ShouldBeProblemAsync(status)).GetDetail().ShouldBe("The body must not be larger than 200 bytes.");
    }

    [Theory]
    [InlineData("query", "{query:id} is missing or empty")]
    [InlineData("query?id=", "{query:id} is missing or empty")]
    [InlineData("query?id=%20", "{query:id} is missing or empty")]
    [InlineData("query?id=" + Secret + "&id=b", "{query:id} occurs more than once")]
    [InlineData("query?id=" + Secret + "%0A", "{query:id} contains a control character")]
    [InlineData("query?id=%7B" + Secret, "{query:id} contains a brace")]
    [InlineData("route/" + Secret + "%01", "{route:id} contains a control character")]
    [InlineData("route/" + Secret + "%7D", "{route:id} contains a brace")]
    [InlineData("header", "{header:X-Id} is missing or empty")]
    [InlineData("claim", "{claim:sub} is missing or empty")]
    [InlineData("optional", "{id} is missing or empty")]
    public async Task Missing_or_invalid_placeholder_value_returns_400(string path, string rule)
    {
        await using var app = await StartAsync();

        using var response = await app.Http.GetAsync(path);

        (await response.ShouldBeProblemAsync(HttpStatusCode.BadRequest)).GetDetail().ShouldBe($"The value of {rule}.");
        await ShouldNotLeakOrLockAsync(app, response);
    }

    [Fact]
    public async Task Duplicate_header_returns_400()
    {
        await using var app = await StartAsync(onKestrel: true);

        (await SendRawAsync(app, $"GET /header HTTP/1.1\r\nHost: x\r\nX-Id: {Secret}\r\nX-Id: b\r\nConnection: close\r\n\r\n"))
            .ShouldContain("{header:X-Id} occurs more than once");
    }

    [Fact]
    public async Task Malformed_chunked_body_returns_400()
    {
        await using var app = await StartAsync(onKestrel: true);

        var rawResponse = await SendRawAsync(
            app, "POST /body HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\nnonsense\r\n");

        rawResponse.ShouldStartWith("HTTP/1.1 400");
        rawResponse.ShouldContain("The body cannot be read.");
    }

    [Theory]
    [InlineData("text/plain", "name=x", HttpStatusCode.UnsupportedMediaType)]
    [InlineData("application/x-www-form-urlencoded", "other=x", HttpStatusCode.BadRequest)]
    [InlineData("application/x-www-form-urlencoded", "name=x&name=y", HttpStatusCode.BadRequest)]
    [InlineData("multipart/form-data; boundary=b", "no such part", HttpStatusCode.BadRequest)]
    public async Task Form_without_a_valid_value_is_rejected(string mediaType, string body, HttpStatusCode status)
    {
        await using var app = await StartAsync();

        using var response = await app.Http.PostJsonAsync("form", body, mediaType);

        await response.ShouldBeProblemAsync(status);
    }

    [Fact]
    public async Task Form_with_an_invalid_antiforgery_token_returns_400()
    {
        await using var app = await TestApp.StartBareAsync(
            pipeline =>
            {
                pipeline.UseRouting();
                pipeline.UseAntiforgery();
                pipeline.UseLocking();
                pipeline.MapPost("/", ([Microsoft.AspNetCore.Mvc.FromForm] string name) => name).RequireLock("a:{form:name}");
            },
            services => RejectInvalidValues(services.AddRedisLocksWithTestProvider().AddAntiforgery()));

        using var response = await app.Http.PostAsync("", new FormUrlEncodedContent([new("name", Secret)]));

        (await response.ShouldBeProblemAsync(HttpStatusCode.BadRequest)).GetDetail().ShouldContain("anti-forgery");
        app.Locks.Acquired.ShouldBeEmpty();
    }

    private static async Task ShouldNotLeakOrLockAsync(TestApp app, HttpResponseMessage response)
    {
        (await response.Content.ReadAsStringAsync()).ShouldNotContain(Secret);
        response.Headers.ToString().ShouldNotContain(Secret);
        app.Logs.FromLibrary(LogLevel.Trace).Where(line => line.Text.Contains(Secret, StringComparison.Ordinal)).ShouldBeEmpty();
        app.Locks.Attempts.ShouldBeEmpty();
    }

    private static async Task<string> SendRawAsync(TestApp app, string request)
    {
        using var connection = new TcpClient();
        await connection.ConnectAsync(app.Address.Host, app.Address.Port);
        var stream = connection.GetStream();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request));
        return await new StreamReader(stream).ReadToEndAsync().WithTestTimeout();
    }

    private static Task<TestApp> StartAsync(Action<LockingOptions>? locking = null, bool onKestrel = false) => TestApp.StartAsync(
        app =>
        {
            app.MapPost("/body", () => "").RequireLock("a:{body:user.email}");
            app.MapPost("/form", () => "").RequireLock("a:{form:name}");
            app.MapGet("/query", () => "").RequireLock("a:{query:id}");
            app.MapGet("/route/{id}", () => "").RequireLock("a:{route:id}");
            app.MapGet("/header", () => "").RequireLock("a:{header:X-Id}");
            app.MapGet("/claim", () => "").RequireLock("a:{claim:sub}");
            app.MapGet("/optional/{id?}", () => "").RequireLock("a:{id}");
        },
        locking,
        RejectInvalidValues,
        onKestrel);

    private static void RejectInvalidValues(IServiceCollection services) => services.Configure<LockPolicies>(policies => policies.AcceptAnyValue = false);
}
