using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Tests.Configuration;

[Tier.Redis]
public sealed class SettingWarningTests(RedisServerFixture redis)
{
    private string ConnectionSetting => $"ConnectionStrings:Redis={redis.Server.ConnectionString}";

    [Theory]
    [InlineData("600", "600.00:00:00", "is '600', which is read as 600 days. If you mean 10 minutes, write 10m. Otherwise, write 600.00:00:00.")]
    [InlineData("0:30", "00:30:00", "is '0:30', which is read as 30 minutes. If you mean 30 seconds, write 30s. Otherwise, write 00:30:00.")]
    [InlineData("1:30", "01:30:00", "is '1:30', which is read as 1 hour 30 minutes. If you mean 1 minute 30 seconds, write 1m30s. Otherwise, write 01:30:00.")]
    [InlineData("24:00:00", "24.00:00:00", "is '24:00:00', which is read as 24 days. If you mean 1 day, write 24h. Otherwise, write 24.00:00:00.")]
    public async Task Ambiguous_duration_keeps_its_meaning_and_logs_how_it_was_read(string value, string meaning, string warning)
    {
        await using var host = new ConfiguredHost([ConnectionSetting, $"RedisLocking:MaxHold={value}"]);

        host.GetProvider();

        host.Options.MaxHold.ToString().ShouldBe(meaning);
        host.Log.Lines.ShouldHaveSingleItem().ShouldEndWith($"RedisLocking:MaxHold {warning}");
    }

    [Fact]
    public async Task Validation_error_explains_a_duration_without_a_unit()
    {
        await using var host = new ConfiguredHost([ConnectionSetting, "RedisLocking:Ttl=30"]);

        Should.Throw<OptionsValidationException>(host.GetProvider).Message.ShouldContain("read as 30 days. If you mean 30 seconds, write 30s.");
    }

    [Theory]
    [InlineData("RedisLocking:KeyPrefx=shop", "RedisLocking:KeyPrefx is unknown. Did you mean KeyPrefix?")]
    [InlineData("RedisLocking:Prefix=shop", "RedisLocking:Prefix is unknown. Did you mean KeyPrefix?")]
    [InlineData("RedisLocking:Expiry=10s", "RedisLocking:Expiry is unknown. The valid settings are ConnectionString, PasswordFile, KeyPrefix, Ttl")]
    [InlineData("RedisLocking:Quorum=a,b,c", "The name of its first element is RedisLocking:Quorum:0.")]
    [InlineData("RedisLocking:KeyPrefix:0=shop", "RedisLocking:KeyPrefix must be a single value")]
    [InlineData("RedisLocking:Deadlocks=false", "RedisLocking:Deadlocks is a section, so its value is ignored. Its settings are SearchAfter, Detect")]
    [InlineData("RedisLocks:Ttl=00:00:10", "RedisLocks:Ttl is ignored, because AddRedisLocks reads the RedisLocking section")]
    [InlineData("RedisLoking:Ttl=00:00:10", "RedisLoking:Ttl is ignored, because AddRedisLocks reads the RedisLocking section")]
    [InlineData("REDISLOCKING_KEY_PREFIX=shop", "or to RedisLocking__KeyPrefix if it is an environment variable")]
    public async Task Ignored_setting_logs_a_warning_and_leaves_the_defaults(string setting, string warning)
    {
        await using var host = new ConfiguredHost([ConnectionSetting, setting]);

        host.GetProvider();

        host.Log.Lines.ShouldHaveSingleItem().ShouldContain(warning);
        host.Options.KeyPrefix.ShouldBe("locks");
        host.Options.Ttl.ShouldBe(LeaseOptions.DefaultTtl);
    }

    [Fact]
    public async Task Application_subsection_named_Locks_logs_no_warning()
    {
        await using var host = new ConfiguredHost([ConnectionSetting, "RedisLocking:Locks:Orders=30s"]);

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
    public async Task Section_that_is_passed_in_reports_misspellings_but_not_other_names()
    {
        await using var host = new ConfiguredHost(
            [ConnectionSetting, "Redis:InstanceName=cache", "Redis:Url=x", "Redis:Password=x", "Redis:Ttl=10s", "Redis:KeyPrefx=shop"],
            builder => builder.Services.AddKeyedRedisLocking("main", builder.Configuration.GetSection("Redis")));

        host.Services.GetRequiredKeyedService<ILockProvider>("main");

        host.Log.Lines.ShouldHaveSingleItem().ShouldContain("Redis:KeyPrefx is unknown");
        host.Services.GetRequiredService<IOptionsMonitor<RedisLockOptions>>().Get("main").Ttl.ShouldBe(TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task Warnings_are_logged_once_if_creating_the_provider_is_retried()
    {
        await using var host = new ConfiguredHost(
            ["RedisLocking:KeyPrefx=shop"],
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
