namespace RedisLocking.Benchmarks.Reporting;

/// <summary>Prints aligned text tables at the end of each scenario.</summary>
internal sealed class TableReport(TextWriter output, TextWriter progress) : IReport
{
    private const string Gap = "  ";

    public void Begin(string scenario) => progress.WriteLine($"{scenario} …");

    public void Add(Measurement measurement) => progress.WriteLine($"  {measurement.Case}");

    public void End(string scenario, IReadOnlyList<Measurement> measurements)
    {
        foreach (var table in ResultTable.Build(measurements))
        {
            var widths = table[0].Select((_, column) => table.Max(row => row[column].Length)).ToArray();
            output.WriteLine();
            output.WriteLine(scenario);
            foreach (var row in table)
                output.WriteLine(string.Join(Gap, row.Select((cell, column) => Align(cell, column, widths[column]))).TrimEnd());
        }
    }

    private static string Align(string cell, int column, int width) => column < ResultTable.TextColumns ? cell.PadRight(width) : cell.PadLeft(width);
}
