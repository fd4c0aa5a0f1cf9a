using System.CommandLine;
using System.CommandLine.Parsing;

namespace RedisLocking.Cli.Commands;

/// <summary>
/// Validates the positional arguments. The parser treats an unknown option as one, so <c>list --jsno</c> would list the locks with that prefix, and
/// <c>run --wiat 1m -- job</c> would run the wrong program.
/// </summary>
internal static class PositionalArguments
{
    private const string Separator = "--";

    /// <summary>Returns the error message for a misplaced argument, or null if there is none.</summary>
    public static string? FindMisplaced(ParseResult parsed, IReadOnlyList<string> arguments)
    {
        var words = parsed.CommandResult.Children
            .OfType<ArgumentResult>()
            .SelectMany(result => result.Tokens)
            .Select(token => token.Value)
            .ToList();
        var separator = arguments.ToList().IndexOf(Separator);
        var countAfterSeparator = separator < 0 ? 0 : arguments.Count - separator - 1;
        var beforeSeparator = words.Take(words.Count - countAfterSeparator).ToList();
        var runsCommand = parsed.CommandResult.Command.Name is RunCommand.Name or ElectCommand.Name;
        if (runsCommand && beforeSeparator is [var first, ..] && !first.StartsWith('-'))
            return $"'{first}' is not an option. Write the command after --.";
        return beforeSeparator.Find(word => word.StartsWith('-') && word is not ("-" or Separator)) is { } option
            ? $"There is no option '{option}'. If it is not an option, write it after --."
            : null;
    }
}
