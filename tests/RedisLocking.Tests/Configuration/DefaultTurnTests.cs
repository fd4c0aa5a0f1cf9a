using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace RedisLocking.Tests.Configuration;

/// <summary>Verifies that MaxTurn and the derived LocalPassBudget are enabled by default only where no existing application can rely on short turns.</summary>
[Tier.Unit]
public sealed class DefaultTurnTests
{
    [Theory]
    [InlineData(null, null, 25)]
    [InlineData("Ttl", "00:00:10", 25)]
    [InlineData("LocalPassBudget", "00:00:00.002", 0)]
    [InlineData("MaxTurn", "00:00:00", 0)]
    [InlineData("AdaptToLatency", "false", 0)]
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

    [Theory]
    [InlineData("Ttl", "10s", 20)]
    [InlineData("LocalPassBudget", "00:00:00", 0)]
    [InlineData("LocalPassBudget", "2ms", 2)]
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
    public void Budget_that_is_set_in_code_is_fixed_even_with_MaxTurn() =>
        GetMaxBudget(builder => builder.AddRedisLocks(configure: options =>
        {
            options.LocalPassBudget = TimeSpan.FromMilliseconds(2);
            options.MaxTurn = TimeSpan.FromMilliseconds(25);
        })).ShouldBe(2);

    [Fact]
    public void AddRedisLocking_uses_a_fixed_budget_even_with_MaxTurn() =>
        GetMaxBudget(builder =>
        {
            builder.Services.AddRedisLocking("localhost");
            builder.Services.Configure<RedisLockOptions>(options => options.MaxTurn = TimeSpan.FromMilliseconds(25));
        }).ShouldBe(2);

    [Theory]
    [InlineData(null, 0, 2)]
    [InlineData(true, 25, 20)]
    public void Keyed_and_direct_providers_get_the_defaults_of_AddRedisLocks_only_with_AdaptToLatency(bool? adapts, int maxTurn, int maxBudget)
    {
        using var section = new ConfigurationManager { ["ConnectionString"] = "localhost", ["AdaptToLatency"] = adapts?.ToString() };
        RedisLockOptions[] setups =
        [
            new RedisLockOptions { AdaptToLatency = adapts },
            section.Get<RedisLockOptions>()!, // The binder also assigns LocalPassBudget.
            GetKeyedOptions(services => services.AddKeyedRedisLocking("billing", section)),
            GetKeyedOptions(services => services.AddKeyedRedisLocking("billing", "localhost", options => options.AdaptToLatency = adapts)),
        ];

        setups.ShouldAllBe(options => options.EffectiveMaxTurn.TotalMilliseconds == maxTurn);
        setups.ShouldAllBe(options => options.MaxLocalPassBudget.TotalMilliseconds == maxBudget);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(5, 20)]
    [InlineData(50, 50)]
    public void AdaptToLatency_treats_a_positive_LocalPassBudget_as_the_minimum(int budget, int maxBudget)
    {
        var options = new RedisLockOptions { AdaptToLatency = true, LocalPassBudget = TimeSpan.FromMilliseconds(budget) };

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
