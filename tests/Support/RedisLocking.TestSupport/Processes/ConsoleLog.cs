using System.Text.RegularExpressions;

namespace RedisLocking.TestSupport;

/// <summary>Reads the output of an application that uses the default console logger.</summary>
public static partial class ConsoleLog
{
    /// <summary>Returns the entries of the library at the Warning level or above, each with its message.</summary>
    public static IReadOnlyList<string> FindLibraryWarnings(string log) => [.. LibraryWarning().Matches(log).Select(entry => entry.Value)];

    /// <summary>Shuts down the application, which flushes its log, and returns the warnings and errors of the library.</summary>
    public static async Task<IReadOnlyList<string>> StopAndFindLibraryWarningsAsync(this ServerProcess application)
    {
        application.Terminate();
        await application.WaitForExitAsync();
        return FindLibraryWarnings(application.Log);
    }

    // The first line of an entry has the level and the category. The message follows on indented lines.
    [GeneratedRegex(@"^(warn|fail|crit): RedisLocking.*(\n .*)*", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex LibraryWarning();
}
