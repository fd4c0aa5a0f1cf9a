using Spectre.Console;
using Spectre.Console.Rendering;

namespace RedisLocking.Cli.Doctor;

/// <summary>Formats a diagnosis as text, with the worst checks first.</summary>
internal static class DiagnosisText
{
    /// <summary>Formats the diagnosis for a pipe: one line for each check, with the status, ID, summary and advice separated by tabs.</summary>
    public static string FormatLines(Diagnosis diagnosis)
    {
        var lines = GetChecksWorstFirst(diagnosis).Select(check => $"{FormatStatus(check.Status)}\t{check.Id}\t{check.Summary}\t{check.Advice}");
        return string.Join(Environment.NewLine, lines);
    }

    /// <summary>Formats the diagnosis for a terminal. Checks with the same result share a row, so that all of them fit on one screen.</summary>
    public static IRenderable Render(Diagnosis diagnosis)
    {
        var grid = new Grid().AddColumn(new GridColumn().NoWrap()).AddColumn();
        foreach (var group in GetChecksWorstFirst(diagnosis).GroupBy(check => (check.Status, check.Summary, check.Advice), check => check.Id))
        {
            var (status, summary, advice) = group.Key;
            var style = new Style(GetColor(status), decoration: status > Status.Ok ? Decoration.Bold : Decoration.None);
            var statusText = new Text(status == Status.Failed ? "FAILED" : FormatStatus(status), style);
            grid.AddRow(statusText, new Paragraph($"{string.Join(", ", group)}: ", style).Append(summary));
            if (advice is not null)
                grid.AddRow(Text.Empty, new Text($"-> {advice}"));
        }

        var counts = GetChecksWorstFirst(diagnosis)
            .GroupBy(check => check.Status)
            .Select(group => $"{FormatStatus(group.Key)}: {group.Count()}");
        return new Rows(grid, Text.Empty, new Text(string.Join(", ", counts)));
    }

    private static IEnumerable<Check> GetChecksWorstFirst(Diagnosis diagnosis) => diagnosis.Checks.OrderByDescending(check => check.Status);

    private static string FormatStatus(Status status) => status.ToString().ToLowerInvariant();

    private static Color GetColor(Status status) => status switch
    {
        Status.Failed => Color.Red,
        Status.Warning or Status.Unknown => Color.Olive,
        Status.Ok => Color.Green,
        _ => Color.Grey,
    };
}
