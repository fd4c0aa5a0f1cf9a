using System.Text;
using System.Text.RegularExpressions;
using RedisLocking.Repository.Tests.Docs;

namespace RedisLocking.Repository.Tests.Guide;

/// <summary>Represents the programs and commands on a page, and their documented output.</summary>
/// <param name="Programs">Each version of <c>Program.cs</c>.</param>
/// <param name="Script">The commands. The variable <c>program</c> is the index of the program version that applies at that point.</param>
/// <param name="Output">The lines of the <c>console</c> blocks that aren't commands.</param>
internal sealed partial record Walkthrough(IReadOnlyList<string> Programs, string Script, string Output)
{
    private const string Prompt = "$ ";

    public static Walkthrough Parse(string markdown)
    {
        var programs = new List<string>();
        var script = new StringBuilder();
        var output = new StringBuilder();
        foreach (Match block in Block().Matches(markdown.ReplaceLineEndings("\n")))
        {
            var text = block.Groups["text"].Value;
            switch (block.Groups["language"].Value)
            {
                case "csharp" when ProgramText.IsProgram(text):
                    Save(text);
                    break;
                case "diff":
                    Save(text.Split("\n\n").Aggregate(programs[^1], Insert));
                    break;
                case "sh":
                    script.Append($"{text}\n");
                    break;
                case "console":
                    var isCommand = text.Split('\n').ToLookup(line => line.StartsWith(Prompt, StringComparison.Ordinal), line => $"{line}\n");
                    script.AppendJoin("", isCommand[true].Select(line => line[Prompt.Length..]));
                    output.AppendJoin("", isCommand[false]);
                    break;
            }
        }

        return new(programs, script.ToString(), output.ToString());

        void Save(string program)
        {
            script.Append($"program={programs.Count}\n");
            programs.Add(program);
        }
    }

    // Applies one part of a diff, which consists of an existing line followed by the lines to insert after it.
    private static string Insert(string program, string part)
    {
        var lines = part.Split('\n').Select(line => line[1..]).ToList();
        return program.Split(lines[0]) is [var before, var after]
            ? before + string.Join('\n', lines) + after
            : throw new FormatException($"The program must have this line exactly once: {lines[0]}");
    }

    [GeneratedRegex(@"^```(?<language>\w+)\n(?<text>.*?)\n```$", RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Block();
}
