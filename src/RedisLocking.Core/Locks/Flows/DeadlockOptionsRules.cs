namespace RedisLocking.Core.Locks.Flows;

/// <summary>Validates <see cref="DeadlockOptions"/>.</summary>
internal static class DeadlockOptionsRules
{
    /// <summary>Returns an error message that identifies the invalid option, or null if all options are valid.</summary>
    public static string? Validate(DeadlockOptions? options)
    {
        if (options is null)
            return "Deadlocks is null; to disable deadlock detection, set Deadlocks.Detect to false.";
        if (options.SearchAfter < TimeSpan.FromMilliseconds(10) || options.SearchAfter > TimeSpan.FromHours(1))
            return $"Deadlocks.SearchAfter is {options.SearchAfter}; it must be between 10 ms and 1 h.";
        if (options.Order is not { } order || order.Any(string.IsNullOrEmpty) || order.Distinct(StringComparer.Ordinal).Count() != order.Count)
            return "Deadlocks.Order must contain distinct, non-empty lock name prefixes.";
        return Validate(options.Recursion, nameof(options.Recursion)) ?? Validate(options.OutOfOrder, nameof(options.OutOfOrder));
    }

    private static string? Validate(LockRuleAction? action, string option) =>
        action is { } set && !Enum.IsDefined(set) ? $"Deadlocks.{option} is {set}; it must be Allow, Log or Refuse." : null;
}
