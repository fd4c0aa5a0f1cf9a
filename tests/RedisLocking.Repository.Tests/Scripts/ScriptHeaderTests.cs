namespace RedisLocking.Repository.Tests.Scripts;

/// <summary>Verifies that each script's header documents its purpose, keys, arguments, and return value.</summary>
[Tier.Unit]
public sealed class ScriptHeaderTests
{
    private static readonly string[] Sections = ["KEYS", "ARGV", "Returns"];

    public static TheoryData<string> Scripts => [.. RepositoryFiles.Find("src", "*.lua")];

    [Theory]
    [MemberData(nameof(Scripts))]
    public void Script_header_documents_its_inputs_and_result(string path) =>
        FindMissingSections(RepositoryFiles.Read(path)).ShouldBeEmpty();

    [Theory]
    [InlineData("-- Ends it.\n--\n-- KEYS[1]  the lock\n-- ARGV     none\n-- Returns  1\nreturn 1\n", "")]
    [InlineData("-- Ends it.\n--\n-- KEYS[1]  the lock\nreturn 1\n-- ARGV     none\n-- Returns  1\n", "ARGV, Returns")]
    [InlineData("-- KEYS[1]  the lock\n-- ARGV     none\n-- Returns  1\nreturn 1\n", "its purpose")]
    [InlineData("return 1\n", "its purpose, KEYS, ARGV, Returns")]
    public void Missing_script_header_sections_are_reported(string script, string missing) =>
        string.Join(", ", FindMissingSections(script)).ShouldBe(missing);

    private static IEnumerable<string> FindMissingSections(string script)
    {
        var header = script.ReplaceLineEndings("\n").Split('\n')
            .TakeWhile(line => line.StartsWith("--", StringComparison.Ordinal))
            .Select(line => line[2..].Trim())
            .ToList();
        var firstLine = header.FirstOrDefault("");
        var hasPurpose = firstLine.Length > 0 && !Sections.Any(section => firstLine.StartsWith(section, StringComparison.Ordinal));
        var missingSections = Sections.Where(section => !header.Any(line => line.StartsWith(section, StringComparison.Ordinal)));
        return hasPurpose ? missingSections : missingSections.Prepend("its purpose");
    }
}
