using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace RedisLocking.Tests.Deadlocks;

[Tier.Unit]
public sealed class QuickVictimOptionTests
{
    [Fact]
    public void Setting_Detect_or_SearchAfter_changes_only_the_default_of_QuickVictim()
    {
        new DeadlockOptions().QuickVictim.ShouldBeFalse();
        new DeadlockOptions { Detect = true }.QuickVictim.ShouldBeTrue();
        new DeadlockOptions { SearchAfter = TimeSpan.FromSeconds(1) }.QuickVictim.ShouldBeTrue();
        new DeadlockOptions { QuickVictim = false, Detect = true }.QuickVictim.ShouldBeFalse();
        new DeadlockOptions { Detect = true, QuickVictim = false }.QuickVictim.ShouldBeFalse();
    }

    [Theory]
    [InlineData("Recursion=Refuse", false)]
    [InlineData("Detect=true", true)]
    [InlineData("SearchAfter=00:00:01", true)]
    [InlineData("QuickVictim=true", true)]
    [InlineData("SearchAfter=00:00:02 QuickVictim=false", false)]
    public void QuickVictim_depends_only_on_options_that_are_present_in_the_configuration(string settings, bool isQuick)
    {
        var configuration = CreateConfiguration(settings);
        using var services = new ServiceCollection().AddRedisLocking(configuration).BuildServiceProvider();

        // The package uses a generated binder, whereas an application usually binds by reflection.
        services.GetRequiredService<IOptions<RedisLockOptions>>().Value.Deadlocks.QuickVictim.ShouldBe(isQuick);
        configuration.Get<RedisLockOptions>()!.Deadlocks.QuickVictim.ShouldBe(isQuick);
    }

    [Fact]
    public void Setting_Detect_in_code_after_binding_enables_QuickVictim()
    {
        var options = new RedisLockOptions();
        CreateConfiguration("Recursion=Refuse").Bind(options);

        options.Deadlocks.Detect = true;

        options.Deadlocks.QuickVictim.ShouldBeTrue();
    }

    private static IConfiguration CreateConfiguration(string settings)
    {
        var values = settings.Split(' ')
            .Select(setting => setting.Split('='))
            .ToDictionary(pair => $"Deadlocks:{pair[0]}", string? (pair) => pair[1]);
        return new ConfigurationBuilder()
            .AddInMemoryCollection([new("ConnectionString", "127.0.0.1:1")])
            .AddInMemoryCollection(values)
            .Build();
    }
}
