using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Configuration;

[Tier.Redis]
public sealed class SettingWarningTests(RedisServerFixture redis)
{
    private string ConnectionSetting => $"ConnectionStrings:Redis={redis.Server.ConnectionString}";

    [Fact]
    public async Task Unknown_setting_that_resembles_no_option_only_logs_a_warning()
    {
        await using var host = new ConfiguredHost([ConnectionSetting, "RedisLocking:Expiry=10s"]);

        host.GetProvider();

        host.Log.Lines.ShouldHaveSingleItem().ShouldContain("RedisLocking:Expiry is unknown. The valid settings are ConnectionString, PasswordFile, KeyPrefix");
    }

    [Theory]
    [InlineData("RedisLocking:Locks:Orders=30s")]
    [InlineData("RedisLocking:Prefix:Orders=order")]
    [InlineData("RedisLocking:Ttls:Orders=30")]
    public async Task Application_subsection_logs_no_warning(string setting)
    {
        await using var host = new ConfiguredHost([ConnectionSetting, setting]);

        host.GetProvider();

        host.Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Quoted_prefix_is_used_unchanged()
    {
        await using var host = new ConfiguredHost([ConnectionSetting, "RedisLocking:KeyPrefix=\"shop\""]);

        host.Options.KeyPrefix.ShouldBe("\"shop\"");
    }

    [Fact]
    public async Task Correct_configuration_is_bound_and_logs_no_warning()
    {
        await using var host = new ConfiguredHost(
        [
            ConnectionSetting, "redislocking:keyprefix=shop", "RedisLocking:Ttl=10s", "RedisLocking:MaxHold=2.00:00:00", "RedisLocking:MaxOutage=0",
            "RedisLocking:MaxTurn=", "RedisLocking:Quorum=", "RedisLocking:ReleaseInBackground=True", "RedisLocking:Deadlocks:SearchAfter=250ms",
            "RedisLocking:Deadlocks:Recursion=refuse", "RedisLocking:Deadlocks:Order:0=customer:", "RedisLocking:Store:Partition=main",
            "Logging:LogLevel:RedisLocking=Debug", "REDISLOCK_PREFIX=other", "Redis:Ttl=5", "RedisLocks:Enabled=true", "RedisLogging:Ttl=5",
        ]);

        host.GetProvider();

        host.Log.Lines.ShouldBeEmpty();
        host.Options.KeyPrefix.ShouldBe("shop");
        host.Options.Ttl.ShouldBe(TimeSpan.FromSeconds(10));
        host.Options.Deadlocks.SearchAfter.ShouldBe(TimeSpan.FromMilliseconds(250));
        host.Options.Deadlocks.Recursion.ShouldBe(LockRuleAction.Refuse);
        host.Options.Deadlocks.Order.ShouldBe(["customer:"]);
        host.Options.EffectiveMaxTurn.ShouldBe(TimeSpan.FromMilliseconds(25));
    }

    [Fact]
    public async Task Similar_section_that_the_application_binds_logs_no_warning()
    {
        await using var host = new ConfiguredHost(
            [ConnectionSetting, "RedisLocks:Ttl=00:00:10", "RedisLocks:KeyPrefix=shop"],
            builder => builder.AddRedisLocks().Services.Configure<RedisLockOptions>(builder.Configuration.GetSection("RedisLocks")));

        host.GetProvider();

        host.Log.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Section_that_is_passed_in_can_contain_the_settings_of_a_cache()
    {
        await using var host = new ConfiguredHost(
            [ConnectionSetting, "Redis:InstanceName=cache", "Redis:Url=x", "Redis:Password=x", "Redis:Ttl=10s", "Redis:Prefix=cache"],
            builder => builder.Services.AddKeyedRedisLocking("main", builder.Configuration.GetSection("Redis")));

        host.Services.GetRequiredKeyedService<ILockProvider>("main");

        host.Log.Lines.ShouldHaveSingleItem().ShouldContain("Redis:Prefix is unknown");
        host.Services.GetRequiredService<IOptionsMonitor<RedisLockOptions>>().Get("main").Ttl.ShouldBe(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task Warnings_are_logged_once_if_creating_the_provider_is_retried()
    {
        await using var host = new ConfiguredHost(
            ["RedisLocking:Expiry=10s"],
            builder => builder.AddRedisLocks(connectionName: null).Services.AddSingleton<IConnectionMultiplexer>(_ => throw new TimeoutException()));

        Should.Throw<TimeoutException>(host.GetProvider);
        Should.Throw<TimeoutException>(host.GetProvider);

        host.Log.Lines.ShouldHaveSingleItem();
    }

    [Theory]
    [InlineData("never", true)]
    [InlineData("before", false)]
    [InlineData("after", false)]
    public async Task AcceptAnyValue_can_be_disabled_before_or_after_AddRedisLocks(string disabled, bool expected)
    {
        await using var host = new ConfiguredHost([ConnectionSetting], builder =>
        {
            if (disabled == "before")
                builder.Services.Configure<LockPolicies>(policies => policies.AcceptAnyValue = false);
            builder.AddRedisLocks();
            if (disabled == "after")
                builder.Services.Configure<LockPolicies>(policies => policies.AcceptAnyValue = false);
        });

        host.Services.GetRequiredService<IOptions<LockPolicies>>().Value.AcceptAnyValue.ShouldBe(expected);
    }
}
