using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Tests the outcome of requests whose body is read for a lock name before model binding.</summary>
[Tier.Unit]
public sealed class EarlyReadTests
{
    private static readonly string LargeBody = $$"""{"name":"ann","note":"{{new string('x', 70_000)}}"}""";

    [Theory]
    [InlineData("json")]
    [InlineData("form")]
    public async Task Request_limits_apply_and_MVC_logs_no_warning(string path)
    {
        await using var app = await StartControllerAsync();

        (await PostAsync("ann").GetStatusAsync()).ShouldBe(200);
        app.Logs.Lines.Where(line => line.Level >= LogLevel.Warning && line.Category.Contains("Mvc", StringComparison.Ordinal)).ShouldBeEmpty();

        // This name exceeds the limit of 100 that each action sets.
        (await PostAsync(new string('x', 200)).GetStatusAsync()).ShouldBeOneOf(400, 413);

        Task<HttpResponseMessage> PostAsync(string name) => path is "json"
            ? app.Http.PostJsonAsync(path, $$"""{"name":"{{name}}"}""")
            : app.Http.PostAsync(path, new FormUrlEncodedContent([new("name", name)]));
    }

    [Fact]
    public async Task A_URL_encoded_form_is_not_written_to_a_temporary_file()
    {
        await using var app = await StartControllerAsync();

        var response = await app.Http.PostAsync("notes/7", new FormUrlEncodedContent([new("note", new string('x', 40_000))])).ReadTextAsync();

        response.ShouldBe("in memory");
    }

    [Fact]
    public async Task A_connection_reset_during_the_body_results_in_400()
    {
        await using var app = await TestApp.StartAsync(app =>
        {
            app.Use((context, next) =>
            {
                context.Request.Body = new ResetStream();
                return next(context);
            });
            app.MapPost("/", [Locked("{body:name}")] (LowerCaseModel user) => "ran");
        });

        (await app.Http.PostJsonAsync("", """{"name":"ann"}""").GetStatusAsync()).ShouldBe(400);
    }

    [Fact]
    public async Task Reject_passes_a_large_body_to_model_binding_if_any_value_is_accepted()
    {
        await using var app = await TestApp.StartAsync(
            app => app.MapPost("/", [Locked("{body:name}", WhenValueIsMissing = WhenValueIsMissing.Reject)] (LowerCaseModel user) => "ran"));

        (await app.Http.PostJsonAsync("", LargeBody).GetStatusAsync()).ShouldBe(200);
        var bodyWithoutName = LargeBody.Replace("name", "other", StringComparison.Ordinal);
        (await app.Http.PostJsonAsync("", bodyWithoutName).GetStatusAsync()).ShouldBe(400);

        app.Locks.Acquired.ShouldBe(["ann"]);
    }

    [Theory]
    [InlineData("minimal", "{}")]
    [InlineData("action", "{}")]
    [InlineData("action", "{")]
    public async Task A_missing_value_under_Reject_results_in_400_if_a_constructor_uses_the_lease(string path, string json)
    {
        await using var app = await TestApp.StartAsync(
            MapLeaseUsers, locking => locking.DefaultPolicy = new LockPolicy { WhenValueIsMissing = WhenValueIsMissing.Reject }, AddLeaseUsers);

        await (await app.Http.PostJsonAsync(path, json)).ShouldBeProblemAsync(HttpStatusCode.BadRequest);
    }

    [Theory]
    [InlineData("minimal")]
    [InlineData("action")]
    public async Task A_large_body_results_in_413_if_a_constructor_uses_the_lease(string path)
    {
        await using var app = await TestApp.StartAsync(MapLeaseUsers, services: AddLeaseUsers);

        await (await app.Http.PostJsonAsync(path, LargeBody)).ShouldBeProblemAsync(HttpStatusCode.RequestEntityTooLarge);
    }

    private static Task<TestApp> StartControllerAsync() =>
        TestApp.StartAsync(app => app.MapControllers(), services: services => OneController.Add<LimitedController>(services), onKestrel: true);

    private static void AddLeaseUsers(IServiceCollection services) => OneController.Add<LeaseController>(services.AddScoped<TokenReader>());

    private static void MapLeaseUsers(WebApplication app)
    {
        app.MapControllers();
        app.MapPost("minimal", [Locked("{body:name}")] (LowerCaseModel user, TokenReader reader) => reader.Token.ToString());
    }

    public sealed class TokenReader(ILockLease lease)
    {
        public FencingToken Token { get; } = lease.FencingToken;
    }

    public sealed class LeaseController(TokenReader reader) : ControllerBase
    {
        [HttpPost("action"), Locked("{body:name}")]
        public IActionResult Run([FromBody] LowerCaseModel user) => Ok(reader.Token.ToString());
    }

    public sealed class LimitedController : ControllerBase
    {
        [HttpPost("json"), Locked("{body:name}"), RequestSizeLimit(100)]
        public IActionResult Json([FromBody] LowerCaseModel user) => Ok();

        [HttpPost("form"), Locked("{form:name}"), RequestFormLimits(ValueLengthLimit = 100)]
        public IActionResult Form(string name) => ModelState.IsValid ? Ok() : BadRequest();

        [HttpPost("notes/{id}"), Locked("{id}")]
        public IActionResult Note(int id, string note) => Ok(Request.Body is FileBufferingReadStream { InMemory: false } ? "on disk" : "in memory");
    }

    private sealed class ResetStream : MemoryStream
    {
        public override bool CanSeek => false;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            throw new ConnectionResetException("The connection was reset.");
    }
}
