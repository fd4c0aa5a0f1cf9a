using System.CommandLine;
using System.CommandLine.Parsing;

namespace RedisLocking.Cli.Commands;

/// <summary>
/// Validates the positional arguments. The parser treats an unknown option as a positional argument. Without this check, <c>list --jsno</c> would list
/// the locks with the prefix <c>--jsno</c>, and <c>run --wiat 1m -- job</c> would run the wrong program.
/// </summary>
internal static class PositionalArguments
{
    private const string Separator = "--";

    /// <summary>Returns the error message for a misplaced argument, or null if there is none.</summary>
    public static string? FindMisplaced(ParseResult parsed, IReadOnlyList<string> arguments)
    {
        var words = GetWordsBeforeSeparator(parsed, arguments);
        var runsCommand = parsed.CommandResult.Command.Name is RunCommand.Name or ElectCommand.Name;
        if (runsCommand && words is [var first, ..] && !first.StartsWith('-'))
            return $"'{first}' is not an option. Write the command after --.";

        var unknownOption = words.Find(LooksLikeOption);
        return unknownOption is null ? null : $"There is no option '{unknownOption}'. If it is not an option, write it after --.";
    }

    /// <summary>Returns the positional arguments before <c>--</c>. For <c>run -k a --wiat 1m -- job</c>, they are <c>--wiat</c> and <c>1m</c>.</summary>
    private static List<string> GetWordsBeforeSeparator(ParseResult parsed, IReadOnlyList<string> arguments)
    {
        var words = parsed.CommandResult.Children
            .OfType<ArgumentResult>()
            .SelectMany(result => result.Tokens)
            .Select(token => token.Value)
            .ToList();
        var separatorIndex = arguments.ToList().IndexOf(Separator);
        var countAfterSeparator = separatorIndex < 0 ? 0 : arguments.Count - separatorIndex - 1;
        return words.Take(words.Count - countAfterSeparator).ToList();
    }

    private static bool LooksLikeOption(string word) => word.StartsWith('-') && word is not ("-" or Separator);
}
