namespace RedisLocking.Sql;

/// <summary>Represents a statement parameter whose value is a string, a 64-bit integer or a byte array.</summary>
internal readonly record struct SqlValue(string Name, object Value)
{
    public static SqlValue Milliseconds(TimeSpan time) => new("@milliseconds", (long)Math.Ceiling(time.TotalMilliseconds));
}
