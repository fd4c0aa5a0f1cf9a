namespace RedisLocking.Cli.Output;

/// <summary>Adapts the messages of the library, which refer to its options, for a user who has only command-line options.</summary>
internal static class LibraryMessages
{
    // Each phrase includes a neighboring word, so that a lock or a file with the name of an option is left unchanged.
    private static readonly (string Library, string CommandLine)[] Phrases =
    [
        ($"increase {nameof(RedisLockOptions.OperationDeadline)}", "increase --timeout"),
        ($"{nameof(RedisLockOptions.PasswordFile)} cannot be used", "--password-file cannot be used"),
    ];

    /// <summary>Replaces the names of the library's options with the corresponding options of redislock.</summary>
    public static string UseCommandLineNames(string message)
    {
        foreach (var (library, commandLine) in Phrases)
            message = message.Replace(library, commandLine, StringComparison.Ordinal);
        return message;
    }
}
