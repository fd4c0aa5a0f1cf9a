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

    public static Walkthrough Parse(string markdown, bool usesPowerShell = false)
    {
        // If a page has no PowerShell blocks, its sh blocks must work in both shells.
        var scriptLanguage = usesPowerShell && markdown.Contains("```powershell", StringComparison.Ordinal) ? "powershell" : "sh";
        var programVariable = usesPowerShell ? "$env:program" : "program";
        var programs = new List<string>();
        var script = new StringBuilder();
        var output = new StringBuilder();
        foreach (Match block in Block().Matches(markdown.ReplaceLineEndings("\n")))
        {
            var text = block.Groups["text"].Value;
            switch (block.Groups["language"].Value)
            {
                case "csharp" when ProgramText.IsProgram(text):
                    AddProgram(text);
                    break;
                case "diff":
                    var hunks = text.Split("\n\n");
                    AddProgram(hunks.Aggregate(programs[^1], ApplyHunk));
                    break;
                case var language when language == scriptLanguage:
                    script.Append($"{text}\n");
                    break;
                case "console":
                    foreach (var line in text.Split('\n'))
                    {
                        if (line.StartsWith(Prompt, StringComparison.Ordinal))
                            script.Append(line.AsSpan(Prompt.Length)).Append('\n');
                        else
                            output.Append(line).Append('\n');
                    }

                    break;
            }
        }

        return new(programs, script.ToString(), output.ToString());

        void AddProgram(string program)
        {
            script.Append($"{programVariable}={programs.Count}\n");
            programs.Add(program);
        }
    }

    // A hunk consists of an existing line, which starts with a space, followed by the lines to insert after it, which start with "+".
    private static string ApplyHunk(string program, string hunk)
    {
        var lines = hunk.Split('\n').Select(line => line[1..]).ToList();
        var existingLine = lines[0];
        if (program.Split(existingLine) is not [var before, var after])
            throw new FormatException($"The program must have this line exactly once: {existingLine}");

        return before + string.Join('\n', lines) + after;
    }

    [GeneratedRegex(@"^```(?<language>\w+)\n(?<text>.*?)\n```$", RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Block();
}
