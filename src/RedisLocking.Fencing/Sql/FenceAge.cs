using System.Runtime.CompilerServices;

namespace RedisLocking.Sql;

/// <summary>Defines how old a fence row must be before it can be removed.</summary>
internal static class FenceAge
{
    // A fence row is needed to reject the writes of previous holders that have lost the lock. Unless such a holder is paused, it detects the loss within one
    // TTL, after which SqlFence rejects its lease even without the row. The maximum TTL is 24 hours, and the second day allows for pauses.
    public static readonly TimeSpan Min = TimeSpan.FromDays(2);

    private static readonly TimeSpan Max = TimeSpan.FromDays(3650);

    public static TimeSpan Validate(TimeSpan age, [CallerArgumentExpression(nameof(age))] string? name = null) =>
        age >= Min && age <= Max
            ? age
            : throw new ArgumentOutOfRangeException(
                name, age, "Fence rows must be retained for 2 to 3,650 days, because a previous lock holder could write after its row is removed.");
}
