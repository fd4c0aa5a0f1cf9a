using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RedisLocking.Tests.Configuration;

/// <summary>Verifies that MaxTurn is enabled by default only where no existing application can rely on short turns.</summary>
[Tier.Unit]
public sealed class DefaultTurnTests
{
    [Theory]
    [InlineData(null, null, 25)]
    [InlineData("Ttl", "00:00:10", 25)]
    [InlineData("LocalPassBudget", "00:00:00.002", 0)]
    [InlineData("MaxTurn", "00:00:00", 0)]
    public void AddRedisLocks_has_them_unless_the_configuration_chooses(string? option, string? value, int milliseconds) =>
        MaxTurnOf(builder =>
        {
            if (option is not null)
                builder.Configuration[$"RedisLocking:{option}"] = value;
            builder.AddRedisLocks();
        }).ShouldBe(milliseconds);

    [Fact]
    public void A_budget_that_is_set_in_code_keeps_its_meaning()
    {
        static void Choose(RedisLockOptions options) => options.LocalPassBudget = new RedisLockOptions().LocalPassBudget;

        MaxTurnOf(builder => builder.AddRedisLocks(configure: Choose)).ShouldBe(0);
        MaxTurnOf(builder => builder.AddRedisLocks().Services.Configure<RedisLockOptions>(Choose)).ShouldBe(0);
        MaxTurnOf(builder => builder.AddRedisLocks().Services.PostConfigure<RedisLockOptions>(Choose)).ShouldBe(0);
    }

    [Fact]
    public void AddRedisLocking_does_not_have_them() => MaxTurnOf(builder => builder.Services.AddRedisLocking("localhost")).ShouldBe(0);

    private static double MaxTurnOf(Action<IHostApplicationBuilder> setUp)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["ConnectionStrings:Redis"] = "localhost";
        setUp(builder);
        using var host = builder.Build();
        return host.Services.GetRequiredService<IOptions<RedisLockOptions>>().Value.EffectiveMaxTurn.TotalMilliseconds;
    }
}
