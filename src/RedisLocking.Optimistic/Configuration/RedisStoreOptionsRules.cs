using RedisLocking.Configuration;

namespace RedisLocking.Optimistic.Configuration;

/// <summary>Validates <see cref="RedisStoreOptions"/>. Each error message starts with the name of the option.</summary>
internal static class RedisStoreOptionsRules
{
    private const int MaxNameLength = 128;
    private static readonly TimeSpan MinDeadline = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxDeadline = TimeSpan.FromMinutes(1);

    /// <summary>Returns the errors of all options except for the connection string, which matters only if the store is created.</summary>
    public static List<string> FindErrors(RedisStoreOptions options)
    {
        var errors = new List<string>();
        if (options.PasswordFile is { } path && PasswordFile.Validate(path) is { } fileError)
            errors.Add($"{nameof(options.PasswordFile)} cannot be used: {fileError}");
        if (!IsValidName(options.KeyPrefix))
            errors.Add($"{nameof(options.KeyPrefix)} must be 1 to 128 characters without braces and control characters.");
        if (options.Partition is not null && !IsValidName(options.Partition))
            errors.Add($"{nameof(options.Partition)} must be 1 to 128 characters without braces and control characters, or null.");
        if (options.OperationDeadline < MinDeadline || options.OperationDeadline > MaxDeadline)
            errors.Add($"{nameof(options.OperationDeadline)} is {options.OperationDeadline}; it must be between 10 ms and 1 min.");
        return errors;
    }

    /// <summary>Validates the options and returns them.</summary>
    /// <exception cref="ArgumentException">An option is invalid. The message identifies it.</exception>
    public static RedisStoreOptions Validate(RedisStoreOptions options, bool needsConnection)
    {
        ArgumentNullException.ThrowIfNull(options);
        List<string> errors = [.. FindErrors(options), .. RedisLockOptionsRules.FindConnectionStringErrors(options)];
        if (needsConnection && options.ConnectionString is null)
            errors.Add($"{nameof(options.ConnectionString)} is not set.");
        if (errors.Count > 0)
            throw new ArgumentException($"The options for the versioned store cannot be used. {string.Join(' ', errors)}", nameof(options));
        return options;
    }

    private static bool IsValidName(string? text) =>
        text is { Length: > 0 and <= MaxNameLength } && !text.Any(character => character is '{' or '}' || char.IsControl(character));
}
