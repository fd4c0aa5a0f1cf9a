using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace RedisLocking.Tests.Configuration;

/// <summary>Verifies that a setting that would be misread fails the startup, unless the provider is replaced.</summary>
[Tier.Unit]
public sealed class MisreadSettingTests
{
    private const string ConnectionSetting = "ConnectionStrings:Redis=127.0.0.1:1";

    [Theory]
    [InlineData("RedisLocking:MaxHold=600", "would be read as 600 days. If you mean 10 minutes, write 10m. Otherwise, write 600.00:00:00.")]
    [InlineData("RedisLocking:MaxHold=0:30", "would be read as 30 minutes. If you mean 30 seconds, write 30s. Otherwise, write 00:30:00.")]
    [InlineData("RedisLocking:MaxHold=1:30", "would be read as 1 hour 30 minutes. If you mean 1 minute 30 seconds, write 1m30s. Otherwise, write 01:30:00.")]
    [InlineData("RedisLocking:MaxHold=24:00:00", "would be read as 24 days. If you mean 1 day, write 24h. Otherwise, write 24.00:00:00.")]
    [InlineData("RedisLocking:Ttl=30", "RedisLocking:Ttl is '30', which would be read as 30 days. If you mean 30 seconds, write 30s.")]
    [InlineData("RedisLocking:Deadlocks:SearchAfter=0:01", "RedisLocking:Deadlocks:SearchAfter is '0:01', which would be read as 1 minute.")]
    [InlineData("RedisLocking:KeyPrefx=shop", "RedisLocking:KeyPrefx is unknown. Did you mean KeyPrefix?")]
    [InlineData("RedisLocking:Prefix=shop", "RedisLocking:Prefix is unknown. Did you mean KeyPrefix?")]
    [InlineData("RedisLocking:Deadlock:Detect=false", "RedisLocking:Deadlock is unknown. Did you mean Deadlocks?")]
    [InlineData("RedisLocking:Quorum=a,b,c", "The name of its first element is RedisLocking:Quorum:0.")]
    [InlineData("RedisLocking:KeyPrefix:0=shop", "RedisLocking:KeyPrefix must be a single value")]
    [InlineData("RedisLocking:Deadlocks=false", "RedisLocking:Deadlocks must be a section, not a single value. Its settings are SearchAfter, Detect")]
    [InlineData("ConnectionStrings:Redis=default:secret@127.0.0.1:1", "ConnectionString cannot be used: it has a part that is neither")]
    [InlineData("ConnectionStrings:Redis=127.0.0.1:1,secret", "ConnectionString cannot be used: it has a part that could be a password")]
    [InlineData("RedisLocks:Ttl=00:00:10", "RedisLocks:Ttl would be ignored, because AddRedisLocks reads the RedisLocking section")]
    [InlineData("RedisLoking:Ttl=00:00:10", "RedisLoking:Ttl would be ignored, because AddRedisLocks reads the RedisLocking section")]
    [InlineData("REDISLOCKING_KEY_PREFIX=shop", "or to RedisLocking__KeyPrefix if it is an environment variable")]
    public async Task Misread_setting_fails_the_startup_and_the_creation_of_the_provider(string setting, string error)
    {
        await using var host = new ConfiguredHost([ConnectionSetting, setting]);

        Should.Throw<OptionsValidationException>(host.Validate).Message.ShouldContain(error);
        Should.Throw<OptionsValidationException>(host.GetProvider).Message.ShouldContain(error);
    }

    [Theory]
    [InlineData("Redis:KeyPrefx=shop", "Redis:KeyPrefx is unknown. Did you mean KeyPrefix? If it's a setting of your application, move it")]
    [InlineData("Redis:MaxOutage=30", "Redis:MaxOutage is '30'")]
    public async Task Misread_setting_of_a_keyed_provider_fails_the_startup(string setting, string error)
    {
        await using var host = new ConfiguredHost(
            [ConnectionSetting, setting], builder => builder.Services.AddKeyedRedisLocking("main", builder.Configuration.GetSection("Redis")));

        Should.Throw<OptionsValidationException>(host.Validate).Message.ShouldContain(error);
    }

    [Theory]
    [InlineData("RedisLocking:MaxHold=600")]
    [InlineData("RedisLocking:Prefix=shop")]
    [InlineData("ConnectionStrings:Redis=#{Redis}#")]
    public async Task Misread_setting_is_ignored_if_the_provider_is_replaced(string setting)
    {
        await using var replacement = new RedisLockProvider(new RedisLockOptions { ConnectionString = "127.0.0.1:1" });
        await using var host = new ConfiguredHost(
            [ConnectionSetting, setting], builder => builder.AddRedisLocks().Services.Replace(ServiceDescriptor.Singleton<ILockProvider>(replacement)));

        host.Validate();

        host.GetProvider().ShouldBeSameAs(replacement);
    }

    [Fact]
    public async Task Invalid_default_connection_string_fails_the_startup()
    {
        await using var host = new ConfiguredHost(["ConnectionStrings:Redis=#{Redis}#"], builder => builder.AddRedisLocks(connectionName: null));

        Should.Throw<ArgumentException>(host.Validate).Message.ShouldContain("ConnectionString cannot be used");
    }

    [Fact]
    public async Task Reload_with_a_misread_setting_is_reported()
    {
        await using var host = new ConfiguredHost([ConnectionSetting]);
        host.GetProvider();

        host.Reload("RedisLocking:Prefix=shop");

        host.Log.Lines.ShouldHaveSingleItem().ShouldContain("Did you mean KeyPrefix?");
    }
}
