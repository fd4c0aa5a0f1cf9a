using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.AspNetCore.Tests.Idempotency;

namespace RedisLocking.AspNetCore.Tests.SetUp;

/// <summary>Verifies the documented differences between <c>AddRedisLocks</c> and the legacy setup calls.</summary>
[Tier.Unit]
public sealed class SetupDefaultsTests
{
    private const int MaxBodyBytes = 4096;

    [Theory]
    [InlineData("users", "{}", 200, 400)]
    [InlineData("users", """{"name":"{a}"}""", 200, 400)]
    [InlineData("users", """{"name":"a\nb"}""", 200, 400)]
    [InlineData("teams", """{"teams":[]}""", 200, 400)]
    [InlineData("payments", "{}", 200, 400)]
    [InlineData("conflict", "{}", 409, 500)]
    public Task Status_code_depends_on_the_setup_call(string path, string json, int recommended, int legacy) =>
        ShouldReturnAsync(http => http.PostJsonAsync(path, json), recommended, legacy);

    [Theory]
    [InlineData(1025, 400)]
    [InlineData(MaxBodyBytes, 413)]
    public Task Only_the_legacy_setup_rejects_a_long_value(int length, int legacy) =>
        ShouldReturnAsync(http => http.PostJsonAsync("users", $$"""{"name":"{{new string('a', length)}}"}"""), recommended: 200, legacy);

    [Fact]
    public async Task Only_AddRedisLocks_waits_for_a_running_request_and_accepts_large_idempotent_requests()
    {
        await using var recommended = await IdempotentApp.StartAsync(Map);
        await using var legacy = await IdempotentApp.StartLegacyAsync(Map);

        GetLimits(recommended).ShouldBe((TimeSpan.FromSeconds(30), 30_000_000));
        GetLimits(legacy).ShouldBe((TimeSpan.Zero, 1024 * 1024));

        static (TimeSpan, int) GetLimits(TestApp app)
        {
            var policy = app.Services.GetRequiredService<IOptions<IdempotencyOptions>>().Value.DefaultPolicy;
            return (policy.Wait, policy.MaxRequestBytes);
        }
    }

    private static async Task ShouldReturnAsync(Func<HttpClient, Task<HttpResponseMessage>> send, int recommended, int legacy)
    {
        await using var recommendedApp = await IdempotentApp.StartAsync(Map, services: LimitBody, onKestrel: true);
        await using var legacyApp = await IdempotentApp.StartLegacyAsync(Map, services: LimitBody, onKestrel: true);

        (await send(recommendedApp.Http).GetStatusAsync()).ShouldBe(recommended);
        (await send(legacyApp.Http).GetStatusAsync()).ShouldBe(legacy);
    }

    private static void LimitBody(IServiceCollection services) => services.Configure<LockingOptions>(options => options.MaxBodyBytes = MaxBodyBytes);

    private static void Map(WebApplication app)
    {
        app.MapPost("users", [Locked("user:{body:name}")] (User user) => "ran");
        app.MapPost("teams", [Locked("team:{body:teams}")] (User user) => "ran");
        app.MapPost("payments", [Idempotent] () => "ran");
        app.MapPost("conflict", string () => throw new LockConflictException("order", TimeSpan.Zero));
    }

    private sealed record User(string? Name, int[]? Teams);
}
