namespace RedisLocking.Sql;

/// <summary>A parameter of a statement: a string, a long or bytes.</summary>
internal readonly record struct SqlValue(string Name, object Value)
{
    public static SqlValue Milliseconds(TimeSpan time) => new("@milliseconds", (long)Math.Ceiling(time.TotalMilliseconds));
}
