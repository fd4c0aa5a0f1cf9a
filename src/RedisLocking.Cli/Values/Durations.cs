namespace RedisLocking.Cli.Values;

/// <summary>Provides the <see cref="Math"/> methods that are missing for <see cref="TimeSpan"/>.</summary>
internal static class Durations
{
    public static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    public static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    public static TimeSpan Clamp(TimeSpan value, TimeSpan least, TimeSpan most) => Max(least, Min(value, most));
}
