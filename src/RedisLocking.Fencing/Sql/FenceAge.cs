using System.Runtime.CompilerServices;

namespace RedisLocking.Sql;

/// <summary>How old the row of a lock must be before it is removed.</summary>
internal static class FenceAge
{
    // A row refuses holders that lost the lock before it was written. Each of them knows of its loss one TTL later, unless it is paused, and
    // the guard then throws without the row. The longest TTL is 24 h. The second day is for pauses.
    public static readonly TimeSpan Least = TimeSpan.FromDays(2);

    private static readonly TimeSpan Most = TimeSpan.FromDays(3650);

    public static TimeSpan Checked(TimeSpan age, [CallerArgumentExpression(nameof(age))] string? name = null) =>
        age >= Least && age <= Most
            ? age
            : throw new ArgumentOutOfRangeException(name, age, "Fences are kept for 2 to 3,650 days, because without its fence a lock's former holder could write.");
}
