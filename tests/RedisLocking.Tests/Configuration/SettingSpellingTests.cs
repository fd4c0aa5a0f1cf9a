using Microsoft.Extensions.Options;
using RedisLocking.Tests.Connections;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Configuration;

[Tier.System]
public sealed class SettingSpellingTests(SpellingServerFixture redis) : IClassFixture<SpellingServerFixture>
{
    public static TheoryData<string, string> Spellings => SettingSpelling.Rows;

    [Theory]
    [MemberData(nameof(Spellings))]
    public async Task Library_reads_the_intended_value_or_reports_the_setting(string name, string value)
    {
        var spelling = SettingSpelling.Find(name, value);
        await using var host = new ConfiguredHost(
        [
            $"ConnectionStrings:Redis={redis.Server.ConnectionString}",
            "RedisLocking:OperationDeadline=20s",
            $"RedisLocking:{name}={spelling.GetValue(redis.Server)}",
        ]);

        try
        {
            var locks = host.GetProvider();
            var messages = host.Log.Lines;
            var actual = typeof(RedisLockOptions).GetProperty(name)?.GetValue(host.Options)?.ToString();
            if (spelling.Expected == SettingSpelling.Connected)
            {
                await locks.AcquireAndReleaseAsync();
                actual = SettingSpelling.Connected;
            }

            spelling.Verify(actual, messages, name);
        }
        catch (OptionsValidationException error)
        {
            spelling.Verify(actual: null, [error.Message], name);
        }
    }
}
