using System.CommandLine;
using RedisLocking.Cli.Commands;

namespace RedisLocking.Cli.Tests.Docs;

/// <summary>Asserts that an example command line from the docs can be parsed.</summary>
internal static class Example
{
    public static void ShouldParse(RootCommand root, string line)
    {
        var words = System.CommandLine.Parsing.CommandLineParser.SplitCommandLine(line.Split("  #")[0].Split(" | ")[0]).Skip(1).ToList();
        ShouldParse(root, words, line);
    }

    public static void ShouldParse(RootCommand root, IReadOnlyList<string> words, string description)
    {
        var parsed = root.Parse(words);
        parsed.Errors.Select(error => error.Message).ShouldBeEmpty(description);
        PositionalArguments.FindMisplaced(parsed, words).ShouldBeNull(description);
    }
}
