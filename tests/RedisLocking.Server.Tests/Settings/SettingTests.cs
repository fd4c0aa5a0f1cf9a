using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Configuration;
using RedisLocking.Server.Tests.Hosting;

namespace RedisLocking.Server.Tests.Settings;

/// <summary>Tests that settings are parsed in their common formats, and that the error for an invalid setting includes its name.</summary>
[Tier.Unit]
public sealed class SettingTests
{
    [Fact]
    public async Task Service_does_not_register_data_protection()
    {
        await using var service = await TestService.StartAsync();

        service.Services.GetService(typeof(IDataProtectionProvider)).ShouldBeNull();
    }

    [Theory]
    [InlineData("Service:MaxWait=30", "Service:MaxWait is '30', which would be read as 30 days. If you mean 30 seconds, write 30s.")]
    [InlineData("Service:MaxWait=PT30S", "Service:MaxWait must be a duration such as 30s, 5m or 00:00:30; it is 'PT30S'.")]
    [InlineData("Service:MaxWaiting=many", "Service:MaxWaiting must be an integer; it is 'many'.")]
    [InlineData("Service:AllowAnonymous=yes", "Service:AllowAnonymous must be true or false; it is 'yes'.")]
    [InlineData("Service:AllowAnonymous=1", "Service:AllowAnonymous must be true or false")]
    [InlineData("Service:MaxWiat=30s", "Service:MaxWiat is unknown. Did you mean MaxWait?")]
    [InlineData("Service:RequestPerSecond=5", "Did you mean RequestsPerSecond?")]
    [InlineData("Service:Colour=red", "Service:Colour is unknown. The valid settings are MaxWait, MaxWaiting")]
    [InlineData("Service:PathBase=locks", "Service:PathBase must be a path such as /tools/locks")]
    [InlineData("Service:ApiKeys:0:Prefix:0=order:", "Service:ApiKeys:0:Prefix is unknown. Did you mean Prefixes?")]
    [InlineData(
        "Service:ApiKeys:0:Prefixes=order:", "Service:ApiKeys:0:Prefixes must be a list. The name of its first element is Service:ApiKeys:0:Prefixes:0.")]
    [InlineData("Service:ApiKeys:0=checkout", "Service:ApiKeys:0 must have Name, Hash, Scopes, Prefixes.")]
    [InlineData("Redis:OperationDeadline=5m", "Redis:OperationDeadline is 00:05:00; it must be between 10 ms and 1 min.")]
    [InlineData("Redis:OperationDeadlin=5s", "Redis:OperationDeadlin is unknown. Did you mean OperationDeadline?")]
    [InlineData("Redis:Ttl=1", "Redis:Ttl is '1', which would be read as 1 day")]
    [InlineData("Service:MaxWait=0:05", "Service:MaxWait is '0:05', which would be read as 5 minutes")]
    [InlineData("Redis:Ttl=0:30", "Redis:Ttl is '0:30', which would be read as 30 minutes")]
    [InlineData("Store:OperationDeadline=0:01", "Store:OperationDeadline is '0:01', which would be read as 1 minute")]
    [InlineData("Redis:Prefix=shop", "Redis:Prefix is unknown. Did you mean KeyPrefix?")]
    [InlineData("Store:ConnectionString=127.0.0.1:1,secret", "Store:ConnectionString cannot be used: it has a part that could be a password")]
    [InlineData("Store:Partitions=a", "Did you mean Partition?")]
    [InlineData("Metrics:Port=abc", "Metrics:Port must be an integer")]
    [InlineData("Metrics:Port=70000", "Metrics:Port must be from 1 to 65535")]
    public async Task Invalid_setting_is_reported_with_its_name_and_allowed_format(string setting, string expected)
    {
        var exception = await Should.ThrowAsync<OptionsValidationException>(() => TestService.StartAsync("Redis:ConnectionString=127.0.0.1:1", setting));

        exception.Failures.ShouldHaveSingleItem().ShouldContain(expected);
    }

    [Fact]
    public async Task All_invalid_settings_are_reported_together()
    {
        var exception = await Should.ThrowAsync<OptionsValidationException>(
            () => TestService.StartAsync("Service:MaxWait=30", "Redis:Ttl=30", "Service:AllowAnonymous=yes"));

        exception.Failures.Count().ShouldBe(3);
    }

    [Theory]
    [InlineData("30s", 30)]
    [InlineData(" 30 s\r", 30)]
    [InlineData("2m", 120)]
    [InlineData("00:00:45", 45)]
    [InlineData("0", 0)]
    [InlineData("", 60)]
    public async Task Duration_setting_accepts_the_request_format_and_the_TimeSpan_format(string text, int seconds)
    {
        await using var service = await TestService.StartAsync($"Service:MaxWait={text}");

        service.Services.GetRequiredService<IOptions<ServiceOptions>>().Value.MaxWait.ShouldBe(TimeSpan.FromSeconds(seconds));
    }

    [Theory]
    [InlineData("Redis:Host=cache.example")]
    [InlineData("Redis:InstanceName=shop")]
    [InlineData("Metrics:Host=0.0.0.0")]
    [InlineData("Store:Url=https://shop.example")]
    [InlineData("Redis=cache.example:6379")]
    [InlineData("Services:MaxWiat=1")]
    public async Task Settings_of_other_programs_are_ignored(string setting)
    {
        await using var service = await TestService.StartAsync(setting);

        (await service.Http.GetAsync("/healthz")).Text.ShouldBe("Healthy");
    }

    [Theory]
    [InlineData("\"127.0.0.1:1\"")]
    [InlineData("'127.0.0.1:1'\r")]
    [Tier.System]
    public async Task Quotes_around_the_connection_string_are_removed(string connection)
    {
        await using var service = await TestService.StartAsync($"Redis:ConnectionString={connection}", "Redis:KeyPrefix=shop\r");

        var options = service.Services.GetRequiredService<IOptions<RedisLockOptions>>().Value;
        options.ConnectionString.ShouldBe("127.0.0.1:1");
        options.KeyPrefix.ShouldBe("shop");
    }
}
