using System.Net;
using System.Net.Sockets;
using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Tests.Hosting;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests which idempotency keys are valid and how they're scoped.</summary>
[Tier.Unit]
public sealed class KeyTests
{
    private int _runs;

    public static TheoryData<string[]> InvalidKeys => new()
    {
        { [] },
        { [""] },
        { ["\"\""] },
        { ["a b"] },
        { ["a\tb"] },
        { ["a", "b"] },
        { ["a", "a"] },
        { ["a, b"] },
        { [new string('k', 256)] },
        { [new string('k', 10 * 1024)] },
    };

    [Theory]
    [MemberData(nameof(InvalidKeys))]
    public async Task Missing_or_invalid_idempotency_key_returns_400_without_running_the_handler(string[] keys)
    {
        await using var app = await StartAsync();

        using var response = await app.Http.PostAsync("required", keys);

        var isMissing = keys is [] or [""];
        (await response.ShouldBeProblemAsync(HttpStatusCode.BadRequest)).GetDetail()
            .ShouldContain(isMissing ? "header is required" : "one value of 1 to 255 visible ASCII characters");
        _runs.ShouldBe(0);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a\u0001b")]
    [InlineData("a\u007fb")]
    [InlineData("a\u00e9b")]
    public async Task Empty_or_non_printable_key_returns_400_even_when_the_key_is_optional(string key)
    {
        await using var app = await StartAsync(onKestrel: true);

        // Write the request to a socket, so that HttpClient can't reject or alter the key.
        using var connection = new TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, app.Address.Port);
        await using var stream = connection.GetStream();

        var request = $"POST /optional HTTP/1.1\r\nHost: localhost\r\nIdempotency-Key: {key}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
        await stream.WriteAsync(Encoding.Latin1.GetBytes(request));

        using var reader = new StreamReader(stream);
        (await reader.ReadLineAsync()).ShouldBe("HTTP/1.1 400 Bad Request");
        _runs.ShouldBe(0);
    }

    [Fact]
    public async Task Request_without_a_key_runs_every_time_when_the_key_is_optional()
    {
        await using var app = await StartAsync();

        (await app.Http.PostAsync("optional", []).ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostAsync("optional", []).ReadTextAsync()).ShouldBe("Run 2");

        // A key that's present is still used and validated.
        (await app.Http.PostAsync("optional", ["a"]).ReadTextAsync()).ShouldBe("Run 3");
        (await app.Http.PostAsync("optional", ["a"]).ReadTextAsync()).ShouldBe("Run 3");
        using var unusable = await app.Http.PostAsync("optional", ["a b"]);
        await unusable.ShouldBeProblemAsync(HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Key_can_have_255_characters_excluding_its_quotes()
    {
        await using var app = await StartAsync();
        var maxLengthKey = new string('~', 255);

        (await app.Http.PostAsync("required", [maxLengthKey]).ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.PostAsync("required", [$"\"{maxLengthKey}\""]).ReadTextAsync()).ShouldBe("Run 1");
    }

    [Theory]
    [InlineData("required", """{"name":"ada"}""", "required", """{"name":"bob"}""")]
    [InlineData("required?x=1", "{}", "required?x=2", "{}")]
    [InlineData("orders/1", "{}", "orders/2", "{}")]
    public async Task Reusing_a_key_for_a_different_request_returns_422(string path, string body, string otherPath, string otherBody)
    {
        await using var app = await StartAsync();
        (await app.Http.PostAsync(path, ["a"], body).ReadTextAsync()).ShouldBe("Run 1");

        using var other = await app.Http.PostAsync(otherPath, ["a"], otherBody);

        await other.ShouldBeProblemAsync(HttpStatusCode.UnprocessableEntity);

        // The rejection doesn't affect the stored response.
        (await app.Http.PostAsync(path, ["a"], body).ReadTextAsync()).ShouldBe("Run 1");
    }

    [Fact]
    public async Task Idempotency_key_is_scoped_to_caller_method_and_route()
    {
        await using var app = await StartAsync();

        (await SendAsync("ada", HttpMethod.Post, "required")).ShouldBe("Run 1");
        (await SendAsync("bob", HttpMethod.Post, "required")).ShouldBe("Run 2");
        (await SendAsync(user: null, HttpMethod.Post, "required")).ShouldBe("Run 3");
        (await SendAsync("ada", HttpMethod.Put, "required")).ShouldBe("Run 4");
        (await SendAsync("ada", HttpMethod.Post, "optional")).ShouldBe("Run 5");

        // Each caller's duplicate receives that caller's response.
        (await SendAsync("ada", HttpMethod.Post, "required")).ShouldBe("Run 1");
        (await SendAsync("bob", HttpMethod.Post, "required")).ShouldBe("Run 2");

        Task<string> SendAsync(string? user, HttpMethod method, string path)
        {
            var request = new HttpRequestMessage(method, path) { Headers = { { "Idempotency-Key", "a" } } };
            if (user is not null)
                request.Headers.Add("X-User", user);
            return app.Http.SendAsync(request).ReadTextAsync();
        }
    }

    [Fact]
    public async Task GET_request_does_not_require_an_idempotency_key()
    {
        await using var app = await StartAsync();

        (await app.Http.GetAsync("required").ReadTextAsync()).ShouldBe("Run 1");
        (await app.Http.GetAsync("required").ReadTextAsync()).ShouldBe("Run 2");
    }

    [Fact]
    public async Task Body_above_the_size_limit_returns_413_and_body_at_the_limit_is_accepted()
    {
        await using var app = await IdempotentApp.StartAsync(
            app => app.MapPost("/", async (HttpRequest request) => (await new StreamReader(request.Body).ReadToEndAsync()).Length)
                .RequireIdempotency(new IdempotencyPolicy { MaxRequestBytes = 10 }),
            onKestrel: true);

        using var tooLarge = await app.Http.PostAsync("", ["a"], new string('x', 11));
        using var chunked = await app.Http.SendAsync(new HttpRequestMessage(HttpMethod.Post, "")
        {
            Headers = { { "Idempotency-Key", "b" }, { "Transfer-Encoding", "chunked" } },
            Content = new StreamContent(new MemoryStream(new byte[11])),
        });

        await tooLarge.ShouldBeProblemAsync(HttpStatusCode.RequestEntityTooLarge);
        await chunked.ShouldBeProblemAsync(HttpStatusCode.RequestEntityTooLarge);
        (await app.Http.PostAsync("", ["a"], new string('x', 10)).ReadTextAsync()).ShouldBe("10");
    }

    [Fact]
    public async Task Multipart_form_with_a_new_boundary_is_the_same_request()
    {
        await using var app = await IdempotentApp.StartAsync(app => app.MapPost("/", async (HttpRequest request) =>
        {
            var form = await request.ReadFormAsync();
            _runs++;
            return $"{form["name"]} {_runs}";
        }).RequireIdempotency());

        // Each MultipartFormDataContent generates a random boundary.
        (await SendAsync("ada").ReadTextAsync()).ShouldBe("ada 1");
        (await SendAsync("ada").ReadTextAsync()).ShouldBe("ada 1");
        using var other = await SendAsync("bob");
        await other.ShouldBeProblemAsync(HttpStatusCode.UnprocessableEntity);

        Task<HttpResponseMessage> SendAsync(string name) => app.Http.SendAsync(new HttpRequestMessage(HttpMethod.Post, "")
        {
            Headers = { { "Idempotency-Key", "a" } },
            Content = new MultipartFormDataContent { { new StringContent(name), "name" } },
        });
    }

    private Task<TestApp> StartAsync(bool onKestrel = false) => TestApp.StartBareAsync(
        app =>
        {
            app.Use((context, next) =>
            {
                if (context.Request.Headers["X-User"].ToString() is { Length: > 0 } user)
                    context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("sub", user)], "test"));
                return next(context);
            });
            app.UseIdempotency();
            app.MapMethods("/required", ["GET", "POST", "PUT"], Run).RequireIdempotency(new IdempotentAttribute { RequireKey = true });
            app.MapPost("/orders/{id}", Run).RequireIdempotency();
            app.MapPost("/optional", [Idempotent(RequireKey = false)] () => Run());
        },
        services => services.AddRedisLocksWithTestProvider(),
        onKestrel);

    private string Run() => $"Run {Interlocked.Increment(ref _runs)}";
}
