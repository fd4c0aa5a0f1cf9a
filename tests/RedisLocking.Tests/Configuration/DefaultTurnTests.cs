using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RedisLocking.Tests.Configuration;

/// <summary>Verifies the default of MaxTurn, and the limit up to which latency can increase LocalPassBudget.</summary>
[Tier.Unit]
public sealed class DefaultTurnTests
{
    [Theory]
    [InlineData(null, null, 25)]
    [InlineData("Ttl", "00:00:10", 25)]
    [InlineData("LocalPassBudget", "00:00:00.002", 25)]
    [InlineData("LocalPassBudget", "00:00:00", 0)]
    [InlineData("MaxTurn", "00:00:00", 0)]
    [InlineData("AdaptToLatency", "false", 0)]
    public void AddRedisLocks_enables_MaxTurn_unless_the_configuration_overrides_it(string? option, string? value, int milliseconds) =>
        GetMaxTurn(builder =>
        {
            if (option is not null)
                builder.Configuration[$"RedisLocking:{option}"] = value;
            builder.AddRedisLocks();
        }).ShouldBe(milliseconds);

    [Theory]
    [InlineData("Ttl", "10s", 20)]
    [InlineData("LocalPassBudget", "00:00:00", 0)]
    [InlineData("LocalPassBudget", "2ms", 20)]
    [InlineData("LocalPassBudget", "50ms", 50)]
    [InlineData("MaxTurn", "00:00:00", 2)]
    [InlineData("MaxTurn", "7ms", 7)]
    [InlineData("MaxTurn", "1s", 20)]
    public void AddRedisLocks_lets_the_budget_grow_only_within_the_configured_limits(string option, string value, int milliseconds) =>
        GetMaxBudget(builder =>
        {
            builder.Configuration[$"RedisLocking:{option}"] = value;
            builder.AddRedisLocks();
        }).ShouldBe(milliseconds);

    [Fact]
    public void Budget_is_fixed_without_AdaptToLatency_even_with_MaxTurn() =>
        GetMaxBudget(builder => builder.AddRedisLocks(configure: options =>
        {
            options.AdaptToLatency = false;
            options.MaxTurn = TimeSpan.FromMilliseconds(25);
        })).ShouldBe(2);

    [Fact]
    public void Keyed_and_direct_providers_have_the_defaults_of_AddRedisLocks()
    {
        using var section = new ConfigurationManager { ["ConnectionString"] = "localhost" };
        RedisLockOptions[] setups =
        [
            new RedisLockOptions(),
            section.Get<RedisLockOptions>()!,
            GetKeyedOptions(services => services.AddKeyedRedisLocking("billing", section)),
            GetKeyedOptions(services => services.AddKeyedRedisLocking("billing", "localhost")),
        ];

        setups.ShouldAllBe(options => options.EffectiveMaxTurn.TotalMilliseconds == 25);
        setups.ShouldAllBe(options => options.MaxLocalPassBudget.TotalMilliseconds == 20);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(5, 20)]
    [InlineData(50, 50)]
    public void AdaptToLatency_treats_a_positive_LocalPassBudget_as_the_minimum(int budget, int maxBudget)
    {
        var options = new RedisLockOptions { LocalPassBudget = TimeSpan.FromMilliseconds(budget) };

        options.MaxLocalPassBudget.TotalMilliseconds.ShouldBe(maxBudget);
    }

    private static RedisLockOptions GetKeyedOptions(Action<IServiceCollection> register)
    {
        var services = new ServiceCollection();
        register(services);
        using var provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptionsMonitor<RedisLockOptions>>().Get("billing");
    }

    private static double GetMaxTurn(Action<IHostApplicationBuilder> setUp) => GetOptions(setUp).EffectiveMaxTurn.TotalMilliseconds;

    private static double GetMaxBudget(Action<IHostApplicationBuilder> setUp) => GetOptions(setUp).MaxLocalPassBudget.TotalMilliseconds;

    private static RedisLockOptions GetOptions(Action<IHostApplicationBuilder> setUp)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration["ConnectionStrings:Redis"] = "localhost";
        setUp(builder);
        using var host = builder.Build();
        return host.Services.GetRequiredService<IOptions<RedisLockOptions>>().Value;
    }
}
