namespace RedisLocking.Sql;

/// <summary>Represents a statement parameter whose value is a string, a 64-bit integer or a byte array.</summary>
internal readonly record struct SqlValue(string Name, object Value)
{
    /// <summary>Creates the parameter <c>@milliseconds</c>, rounded up to an integer.</summary>
    public static SqlValue FromDuration(TimeSpan time) => new("@milliseconds", (long)Math.Ceiling(time.TotalMilliseconds));
}
