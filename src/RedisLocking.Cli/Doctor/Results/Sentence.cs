using RedisLocking.Cli.Output;

namespace RedisLocking.Cli.Doctor;

/// <summary>Builds the sentences of verdicts.</summary>
internal static class Sentence
{
    /// <summary>Converts a clause or an exception message to a sentence on one line.</summary>
    public static string From(string text)
    {
        var parts = text.Split(['\r', '\n', '\t'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var line = LibraryMessages.UseCommandLineNames(string.Join(' ', parts)).TrimEnd('.');
        return line.Length == 0 ? "" : $"{char.ToUpperInvariant(line[0])}{line[1..]}.";
    }

    public static string FormatCount(int count, string singular, string plural) => $"{count} {(count == 1 ? singular : plural)}";
}
