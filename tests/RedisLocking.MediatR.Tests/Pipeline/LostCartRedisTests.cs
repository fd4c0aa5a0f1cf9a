using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

/// <summary>Tests a loss that the process isn't notified of, so that only the release reveals it.</summary>
[Tier.Redis]
public sealed class LostCartRedisTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Fact]
    public async Task LockLostException_identifies_the_product_whose_lock_was_no_longer_held_at_the_release()
    {
        var prefix = $"t{Guid.NewGuid():N}";
        var services = new ServiceCollection().Configure<LockPolicies>(policies => policies.Default = new LockPolicy { WhenLost = WhenLost.Abort });
        await using var provider = services.AddRedisLocks(configure: options =>
        {
            options.ConnectionString = redis.Server.ConnectionString;
            options.KeyPrefix = prefix;
            options.OperationDeadline = TimeSpan.FromMinutes(1);
        }).BuildServiceProvider();

        var run = provider.GetRequiredService<IMessageLocks>()
            .RunAsync(new PlaceOrder([1, 2, 3]), _ => redis.Server.CliAsync("DEL", $"{prefix}:{{product:2}}"));

        (await Should.ThrowAsync<LockLostException>(run)).Name.ShouldBe("product:2");
    }

    [Locked("product:{Products}", TtlMilliseconds = 600_000)]
    private sealed record PlaceOrder(int[] Products) : IRequest;
}
