using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Stores;

namespace RedisLocking.Server.Tests.Stores;

/// <summary>Tests when the service starts without Redis.</summary>
[Tier.Unit]
public sealed class InMemorySettingTests
{
    [Theory]
    [InlineData("Production", "Service:AllowInMemory=false")]
    [InlineData("Production", "Redis:ConnectionString=")]
    [InlineData("Staging", "Redis:KeyPrefix=shop")]
    public void Startup_without_Redis_fails_outside_Development(string environment, string setting)
    {
        var error = Should.Throw<OptionsValidationException>(() => LockService.Create(CreateArguments(environment, setting)));

        error.Failures.ShouldHaveSingleItem().ShouldContain("Redis__ConnectionString");
        error.Message.ShouldContain("Service:AllowInMemory=true");
    }

    [Fact]
    public void Error_for_a_missing_connection_string_mentions_a_similar_setting_without_its_value()
    {
        var error = Should.Throw<OptionsValidationException>(() => LockService.Create(CreateArguments("Production", "REDIS_URL=redis://:secret@cache")));

        error.Message.ShouldContain(" REDIS_URL");
        error.Message.ShouldNotContain("secret");
    }

    [Theory]
    [InlineData("Development", false)]
    [InlineData("Production", false, "Service:AllowInMemory=true")]
    [InlineData("Production", true, "Service:AllowInMemory=true", "Redis:ConnectionString=127.0.0.1:1")]
    public async Task Memory_is_used_if_it_is_allowed_and_there_is_no_connection_string(string environment, bool isRedis, params string[] settings)
    {
        await using var app = LockService.Create(CreateArguments(environment, settings));

        app.Services.GetRequiredService<StoreKind>().IsRedis.ShouldBe(isRedis);
    }

    private static string[] CreateArguments(string environment, params string[] settings) =>
        ["--environment", environment, "--Logging:LogLevel:Default=None", "--Service:AllowAnonymous=true", .. settings.Select(setting => $"--{setting}")];
}
