using System.Globalization;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Settings;

/// <summary>Tests the lock provider that the service registers without <c>AddRedisLocks</c>.</summary>
[Tier.Redis]
public sealed class DefaultProviderTests(RedisServerFixture redis)
{
    private const int CallersPerInstance = 8;

    [Fact]
    public async Task Instances_adapt_to_latency_and_exclude_each_other()
    {
        var prefix = $"Redis:KeyPrefix={Guid.NewGuid():N}";
        await using var first = await TestService.StartAsync(redis.Server, prefix);
        await using var second = await TestService.StartAsync(redis.Server, prefix);
        var tokens = new List<long>();

        await Task.WhenAll(Enumerable.Range(0, CallersPerInstance).SelectMany(_ => new[] { AppendTokenAsync(first), AppendTokenAsync(second) }));

        first.Services.GetRequiredService<IOptions<RedisLockOptions>>().Value.AdaptToLatency.ShouldBeTrue();
        tokens.Distinct().Count().ShouldBe(2 * CallersPerInstance);
        tokens.ShouldBeInOrder();

        // If two callers held the lock concurrently, one would overwrite the other's token.
        async Task AppendTokenAsync(TestService service)
        {
            var acquired = await service.Http.PostAsync("/v1/locks/a", new { wait = "50s" });
            acquired.Status.ShouldBe(HttpStatusCode.Created);
            var previousTokens = tokens;
            await service.Http.GetAsync("/v1/locks/a");
            tokens = [.. previousTokens, long.Parse(acquired["token"], CultureInfo.InvariantCulture)];
            (await service.Http.DeleteAsync(acquired.Lease)).Status.ShouldBe(HttpStatusCode.NoContent);
        }
    }
}
