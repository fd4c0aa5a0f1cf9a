using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.AspNetCore.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

[Tier.System]
public sealed class FullRedisTests : DedicatedRedisTestBase
{
    private int _runs;

    [Theory]
    [InlineData("default")]
    [InlineData("at-most-once")]
    public async Task Running_request_stores_its_response_at_maxmemory_and_new_requests_are_rejected(string route)
    {
        var options = new RedisLockOptions { ConnectionString = Server.ConnectionString, OperationDeadline = TestTimeouts.ServerCall };
        await using var locks = new RedisLockProvider(options);
        await using var app = await TestApp.StartBareAsync(
            web =>
            {
                web.MapPost("/default", [Idempotent] () => FillRedisAsync());
                web.MapPost("/at-most-once", FillRedisAsync).RequireIdempotency(new IdempotencyPolicy { AtMostOnce = true });
            },
            services => services.AddSingleton<ILockProvider>(locks).AddSingleton(locks.Answers).AddRedisLocksWithTestProvider());

        (await app.Http.PostAsync(route, ["admitted"]).ReadTextAsync()).ShouldBe("Run 1");
        using var rejected = await app.Http.PostAsync(route, ["new"]);
        await Server.CliAsync("CONFIG", "SET", "maxmemory", "0");

        rejected.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await app.Http.PostAsync(route, ["admitted"]).ReadTextAsync()).ShouldBe("Run 1");
    }

    private async Task<string> FillRedisAsync()
    {
        await Server.CliAsync("CONFIG", "SET", "maxmemory", "1");
        return $"Run {++_runs}";
    }
}
