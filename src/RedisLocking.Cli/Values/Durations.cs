namespace RedisLocking.Cli.Values;

/// <summary>Provides the <see cref="Math"/> methods that are missing for <see cref="TimeSpan"/>.</summary>
internal static class Durations
{
    public static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    public static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;

    public static TimeSpan Clamp(TimeSpan value, TimeSpan min, TimeSpan max) => Max(min, Min(value, max));
}
