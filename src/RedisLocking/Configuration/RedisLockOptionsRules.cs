using RedisLocking.Core.Locks.Flows;

namespace RedisLocking.Configuration;

/// <summary>Validates <see cref="RedisLockOptions"/>. Each error message starts with the name of the option.</summary>
internal static class RedisLockOptionsRules
{
    private const int LongestPrefix = 128;
    private const int MostReplicas = 8;

    // This is the handoff window. A lock that was handed off is reserved at least this long, regardless of its TTL.
    private static readonly TimeSpan LeastHoldOff = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MinDeadline = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPassBudget = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxDeadline = TimeSpan.FromMinutes(1);

    public static List<string> Broken(RedisLockOptions options)
    {
        var broken = new List<string>();
        if (options.Ttl < LeaseOptions.MinTtl || options.Ttl > LeaseOptions.MaxTtl)
            broken.Add($"{nameof(options.Ttl)} is {options.Ttl}; it must be between 100 ms and 24 h.");
        if (options.MaxHold < LeaseOptions.MinTtl)
            broken.Add($"{nameof(options.MaxHold)} is {options.MaxHold}; it must be at least 100 ms, or null for no limit.");
        if (options.OperationDeadline < MinDeadline || options.OperationDeadline > MaxDeadline)
            broken.Add($"{nameof(options.OperationDeadline)} is {options.OperationDeadline}; it must be between 10 ms and 1 min.");
        if (options.MaxOutage < TimeSpan.Zero)
            broken.Add($"{nameof(options.MaxOutage)} is {options.MaxOutage}; it must be 0 or more.");
        if (options.LocalPassBudget < TimeSpan.Zero || options.LocalPassBudget > MaxPassBudget)
            broken.Add($"{nameof(options.LocalPassBudget)} is {options.LocalPassBudget}; it must be between 0 and 10 s.");
        if (options.MaxTurn < TimeSpan.Zero || options.MaxTurn > MaxPassBudget)
            broken.Add($"{nameof(options.MaxTurn)} is {options.MaxTurn}; it must be between 0 and 10 s.");
        if (!IsValidPrefix(options.KeyPrefix))
            broken.Add($"{nameof(options.KeyPrefix)} must be 1 to 128 characters without braces and control characters.");
        if (options.ConnectionString is { } connection && WhyUnusable(connection) is { } why)
            broken.Add($"{nameof(options.ConnectionString)} cannot be used: {why}");
        if (options.PasswordFile is { } path && PasswordFile.WhyUnusable(path) is { } unreadable)
            broken.Add($"{nameof(options.PasswordFile)} cannot be used: {unreadable}");
        if (options.ReplicaAcks is < 0 or > MostReplicas)
            broken.Add($"{nameof(options.ReplicaAcks)} is {options.ReplicaAcks}; it must be between 0 and {MostReplicas}.");
        if (options is { ReplicaAcks: not 0, Quorum.Count: > 0 })
            broken.Add($"{nameof(options.ReplicaAcks)} is set with {nameof(options.Quorum)}, whose servers have no replicas.");
        if (options.Quorum is null or { Count: > 0 } and not { Count: 3 or 5 or 7 or 9 })
            broken.Add($"{nameof(options.Quorum)} has {options.Quorum?.Count ?? 0} servers; it must have 3, 5, 7 or 9, or none.");
        foreach (var server in options.Quorum ?? [])
        {
            if (WhyUnusable(server) is { } unusable)
                broken.Add($"{nameof(options.Quorum)} cannot be used. For one server, {unusable}");
        }

        if (options is { Quorum.Count: > 0, ConnectionString: not null })
            broken.Add($"{nameof(options.Quorum)} and {nameof(options.ConnectionString)} are both set; set one.");
        if (options.RestartHoldOff < LeaseOptions.MinTtl || options.RestartHoldOff > LeaseOptions.MaxTtl)
            broken.Add($"{nameof(options.RestartHoldOff)} is {options.RestartHoldOff}; it must be between 100 ms and 24 h.");
        if (options is { Quorum: null or { Count: 0 } } && options.RestartHoldOff < LeastHoldOff)
        {
            broken.Add($"{nameof(options.RestartHoldOff)} is {options.RestartHoldOff}; without {nameof(options.Quorum)} it must be at least 1 s, "
                + "because a lock that is handed off is reserved for its next holder that long.");
        }

        if (options.HoldsOff && options.Ttl > options.HoldOff)
            broken.Add($"{nameof(options.Ttl)} is {options.Ttl}; it must be at most {nameof(options.RestartHoldOff)}, {options.HoldOff}.");
        if (DeadlockOptionsRules.Validate(options.Deadlocks) is { } mistake)
            broken.Add(mistake);
        return broken;
    }

    /// <summary>Validates the options and returns a copy that the application can't change.</summary>
    /// <param name="options">The application's options.</param>
    /// <param name="more">Performs an additional check, and returns an error message or null.</param>
    /// <exception cref="ArgumentException">An option is invalid. The message identifies it.</exception>
    public static RedisLockOptions Checked(RedisLockOptions options, Func<RedisLockOptions, string?> more)
    {
        ArgumentNullException.ThrowIfNull(options);
        var broken = Broken(options);
        if (more(options) is { } missing)
            broken.Add(missing);
        if (broken.Count > 0)
            throw new ArgumentException($"The options for RedisLocking cannot be used. {string.Join(' ', broken)}", nameof(options));
        return options.Clone();
    }

    /// <summary>
    /// Returns the error in a connection string as a clause that completes a message, or null if the string is valid. The result never includes
    /// the string, which might contain a password.
    /// </summary>
    public static string? WhyUnusable(string connectionString)
    {
        if (string.IsNullOrWhiteSpace(connectionString))
            return "it is empty.";
        try
        {
            ConnectionString.Parse(connectionString);
            return null;
        }
        catch (FormatException unreadable)
        {
            return unreadable.Message;
        }
    }

    private static bool IsValidPrefix(string? prefix) =>
        prefix is { Length: > 0 and <= LongestPrefix } && !prefix.Any(character => character is '{' or '}' || char.IsControl(character));
}
