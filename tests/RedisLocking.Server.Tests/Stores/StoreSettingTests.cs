using Microsoft.Extensions.Options;
using RedisLocking.Server.Tests.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Stores;

/// <summary>Tests the <c>Store</c> configuration section and the Redis connection string.</summary>
[Tier.Redis]
public sealed class StoreSettingTests(RedisServerFixture redis)
{
    [Theory]
    [InlineData("Store:KeyPrefix=locks", "both 'locks'")]
    [InlineData("Store:KeyPrefix=a{b", "Store:KeyPrefix must be")]
    [InlineData("Store:Partition=a}b", "Store:Partition must be")]
    [InlineData("Store:OperationDeadline=00:05:00", "Store:OperationDeadline is 00:05:00")]
    public async Task Startup_fails_with_an_invalid_store_setting(string setting, string expected)
    {
        var exception = await Should.ThrowAsync<OptionsValidationException>(() => TestService.StartAsync("Redis:ConnectionString=127.0.0.1:1", setting));

        exception.Message.ShouldContain(expected);
    }

    [Theory]
    [InlineData("shop", "RedisLocking:KeyPrefix=shop")]
    [InlineData("shop", "RedisLocking:KeyPrefix=shop\r", "Redis:KeyPrefix=")]
    [InlineData("other", "RedisLocking:KeyPrefix=shop", "Redis:KeyPrefix=other")]
    [InlineData("locks", "RedisLocking:KeyPrefix=")]
    public async Task Application_prefix_is_used_unless_the_service_has_a_prefix(string expected, params string[] settings)
    {
        var name = Guid.NewGuid();
        await using var service = await TestService.StartAsync(
            [$"ConnectionStrings:Redis={redis.Server.ConnectionString}", .. TestService.LongDeadlines, .. settings]);

        await service.Http.PostAsync($"/v1/locks/{name}");

        (await redis.Server.CliAsync("EXISTS", $"{expected}:{{{name}}}")).Number.ShouldBe(1);
    }

    [Fact]
    public async Task Service_uses_the_Redis_entry_in_ConnectionStrings()
    {
        var prefix = $"{Guid.NewGuid():N}";
        await using var service = await TestService.StartAsync(
            $"ConnectionStrings:Redis={redis.Server.ConnectionString}", $"Redis:KeyPrefix={prefix}", $"Store:KeyPrefix={prefix}-store");

        await service.Http.PostAsync("/v1/locks/a");

        (await redis.Server.CliAsync("EXISTS", $"{prefix}:{{a}}")).Number.ShouldBe(1);
    }
}
