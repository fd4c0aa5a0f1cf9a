using RedisLocking.Tests.Configuration;

namespace RedisLocking.Tests.Deadlocks;

[Tier.Unit]
public sealed class QuickVictimOptionTests
{
    [Theory]
    [InlineData("Detect=true", false)]
    [InlineData("SearchAfter=00:00:02", false)]
    [InlineData("QuickVictim=true", true)]
    public async Task QuickVictim_is_enabled_only_by_its_own_setting(string setting, bool isQuick)
    {
        await using var host = new ConfiguredHost(["ConnectionStrings:Redis=127.0.0.1:1", $"RedisLocking:Deadlocks:{setting}"]);

        host.Options.Deadlocks.QuickVictim.ShouldBe(isQuick);
    }
}
