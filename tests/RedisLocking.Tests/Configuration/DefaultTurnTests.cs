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
    public void AddRedisLocks_enables_MaxTurn_unless_the_configuration_overrides_it(string? option, string? value, int milliseconds) =>
        GetMaxTurn(builder =>
        {
            if (option is not null)
                builder.Configuration[$"RedisLocking:{option}"] = value;
            builder.AddRedisLocks();
        }).ShouldBe(milliseconds);

    [Fact]
    public void Setting_LocalPassBudget_in_code_disables_the_default_MaxTurn()
    {
        static void SetBudget(RedisLockOptions options) => options.LocalPassBudget = new RedisLockOptions().LocalPassBudget;

        GetMaxTurn(builder => builder.AddRedisLocks(configure: SetBudget)).ShouldBe(0);
        GetMaxTurn(builder => builder.AddRedisLocks().Services.Configure<RedisLockOptions>(SetBudget)).ShouldBe(0);
        GetMaxTurn(builder => builder.AddRedisLocks().Services.PostConfigure<RedisLockOptions>(SetBudget)).ShouldBe(0);
    }

    [Fact]
    public void AddRedisLocking_does_not_enable_MaxTurn() => GetMaxTurn(builder => builder.Services.AddRedisLocking("localhost")).ShouldBe(0);

    private static double GetMaxTurn(Action<IHostApplicationBuilder> setUp)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["ConnectionStrings:Redis"] = "localhost";
        setUp(builder);
        using var host = builder.Build();
        return host.Services.GetRequiredService<IOptions<RedisLockOptions>>().Value.EffectiveMaxTurn.TotalMilliseconds;
    }
}
