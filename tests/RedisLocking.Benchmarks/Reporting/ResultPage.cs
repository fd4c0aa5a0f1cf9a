using RedisLocking.Benchmarks.CommandLine;

namespace RedisLocking.Benchmarks.Reporting;

/// <summary>
/// Updates the results in a Markdown page. Each section is delimited by two HTML comments, the first of which contains its name. Other text is
/// preserved. The <c>runs</c> section lists each run with the scenarios whose results come from it.
/// </summary>
internal sealed class ResultPage
{
    private const string RunsSection = "runs";
    private const string End = "<!-- end of results -->";
    private const string NamesStart = "- **", NamesEnd = "**: ", Comma = ", ";

    private readonly string _path;

    private ResultPage(string path) => _path = path;

    /// <summary>Opens the page and verifies, before any measurement, that it has all required sections.</summary>
    public static ResultPage Open(string path, IEnumerable<string> scenarios)
    {
        if (!File.Exists(path))
            throw new UsageException($"There is no page {path}.");

        var page = new ResultPage(path);
        var text = File.ReadAllText(path);
        foreach (var section in scenarios.Append(RunsSection))
            _ = page.GetSectionRange(text, section); // Throws if the section is missing.
        _ = page.ReadRuns(text); // Throws if a line is malformed.
        return page;
    }

    /// <summary>Replaces a scenario's tables, and lists the scenario under the run with the specified description.</summary>
    public void Save(string scenario, IEnumerable<Measurement> measurements, string description)
    {
        var tables = string.Join("\n\n", ResultTable.Build(measurements).Select(ToMarkdown));
        var text = ReplaceSection(File.ReadAllText(_path), scenario, tables);

        // The current run is listed first, because false sorts before true.
        var runs = ReadRuns(text)
            .Where(run => run.Scenario != scenario)
            .Append((Scenario: scenario, Description: description))
            .GroupBy(run => run.Description, run => run.Scenario)
            .OrderBy(run => run.Key != description)
            .Select(run => $"{NamesStart}{string.Join(Comma, run)}{NamesEnd}{run.Key}");
        File.WriteAllText(_path, ReplaceSection(text, RunsSection, string.Join('\n', runs)));
    }

    // Each line has the form "- **pair, mutex**: DESCRIPTION", and produces one item for each of its scenarios.
    private List<(string Scenario, string Description)> ReadRuns(string text)
    {
        var runs = new List<(string, string)>();
        var section = text[GetSectionRange(text, RunsSection)];
        foreach (var line in section.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            string[] fields = line.StartsWith(NamesStart, StringComparison.Ordinal) ? line[NamesStart.Length..].Split(NamesEnd, 2) : [];
            if (fields is not [var names, var description])
                throw new UsageException($"A run in {_path} must look like '{NamesStart}SCENARIO{Comma}…{NamesEnd}DESCRIPTION', not like '{line}'.");
            runs.AddRange(names.Split(Comma).Select(name => (name, description)));
        }

        return runs;
    }

    private string ReplaceSection(string text, string section, string markdown)
    {
        var old = GetSectionRange(text, section);
        return $"{text[..old.Start]}\n{markdown}\n{text[old.End..]}";
    }

    private static string ToMarkdown(IReadOnlyList<string[]> table)
    {
        var alignments = table[0].Select((_, column) => column < ResultTable.TextColumns ? "|---" : "|--:");
        var delimiterRow = string.Concat(alignments) + "|";
        var rows = table.Select(FormatRow).ToArray();
        return string.Join('\n', [rows[0], delimiterRow, .. rows[1..]]);
    }

    private static string FormatRow(string[] cells) => string.Concat(cells.Select(cell => cell == "" ? "| " : $"| {cell} ")) + "|";

    private Range GetSectionRange(string text, string section)
    {
        var start = $"<!-- results: {section} -->";
        var from = text.IndexOf(start, StringComparison.Ordinal);
        var to = from < 0 ? -1 : text.IndexOf(End, from, StringComparison.Ordinal);
        if (to < 0)
            throw new UsageException($"{_path} has no '{start}' with '{End}' after it.");

        return (from + start.Length)..to;
    }
}
