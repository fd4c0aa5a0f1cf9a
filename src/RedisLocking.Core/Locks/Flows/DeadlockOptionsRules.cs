namespace RedisLocking.Core.Locks.Flows;

/// <summary>Validates <see cref="DeadlockOptions"/>.</summary>
internal static class DeadlockOptionsRules
{
    private static readonly TimeSpan MinSearchAfter = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxSearchAfter = TimeSpan.FromHours(1);

    /// <summary>Returns an error message that identifies the invalid option, or null if all options are valid.</summary>
    public static string? Validate(DeadlockOptions? options)
    {
        if (options is null)
            return "Deadlocks is null; to disable deadlock detection, set Deadlocks.Detect to false.";
        if (options.SearchAfter < MinSearchAfter || options.SearchAfter > MaxSearchAfter)
            return $"Deadlocks.SearchAfter is {options.SearchAfter}; it must be between 10 ms and 1 h.";
        if (!IsValidOrder(options))
            return "Deadlocks.Order must contain distinct, non-empty lock name prefixes.";
        return ValidateAction(options.Recursion, nameof(options.Recursion)) ?? ValidateAction(options.OutOfOrder, nameof(options.OutOfOrder));
    }

    private static bool IsValidOrder(DeadlockOptions options)
    {
        if (options.Order is not { } prefixes || prefixes.Any(string.IsNullOrEmpty))
            return false;

        return prefixes.Distinct(StringComparer.Ordinal).Count() == prefixes.Count;
    }

    private static string? ValidateAction(LockRuleAction? action, string optionName)
    {
        if (action is not { } value || Enum.IsDefined(value))
            return null;

        return $"Deadlocks.{optionName} is {value}; it must be Allow, Log or Refuse.";
    }
}
