using RedisLocking.Jobs;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Compares the table of Windows time zone IDs with the ICU library of the system.</summary>
[Tier.System]
public sealed class WindowsTimeZoneTests
{
    [Fact]
    public void Each_zone_in_the_table_belongs_to_its_Windows_ID()
    {
        foreach (var (windowsId, ianaId) in WindowsTimeZones.IanaIds)
        {
            // An old version of ICU lacks the current names of some zones.
            if (TimeZoneInfo.TryConvertIanaIdToWindowsId(ianaId, out var converted))
                converted.ShouldBe(windowsId);
            TimeZoneInfo.TryFindSystemTimeZoneById(ianaId, out _).ShouldBeTrue(ianaId);
        }
    }
}
