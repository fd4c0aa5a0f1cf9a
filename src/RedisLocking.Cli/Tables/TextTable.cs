using Spectre.Console;
using Spectre.Console.Rendering;

namespace RedisLocking.Cli.Tables;

/// <summary>Lays out rows for a terminal without splitting words, so that names can be copied. Cells are never parsed as markup.</summary>
internal static class TextTable
{
    // Each column has a border on its left, and a space on each side.
    private const int ColumnOverhead = 3;
    private const string Gap = "  ";

    /// <summary>Creates a table, or a list if the terminal is too narrow for one.</summary>
    /// <param name="titles">The column titles.</param>
    /// <param name="rows">The cells of each row.</param>
    /// <param name="unwrappedColumns">The number of leading columns that aren't even wrapped at spaces.</param>
    public static IRenderable Create(string[] titles, IReadOnlyList<string[]> rows, int unwrappedColumns)
    {
        var terminalWidth = AnsiConsole.Profile.Width;
        var widths = FitColumns([titles, .. rows], unwrappedColumns, terminalWidth);
        if (widths is null)
            return new Rows(rows.SelectMany(row => FormatListItem(titles, row, terminalWidth)).Select(line => new Text(line)));

        var table = new Table().RoundedBorder();
        foreach (var (title, width) in titles.Zip(widths))
            table.AddColumn(new TableColumn(title) { Width = width });
        foreach (var row in rows)
            table.AddRow([.. row.Select(cell => new Text(cell))]);
        return table;
    }

    /// <summary>Returns the width of each column, or null if the columns don't fit.</summary>
    private static int[]? FitColumns(string[][] rows, int unwrappedColumns, int terminalWidth)
    {
        var columns = Enumerable.Range(0, rows[0].Length).ToArray();
        var widths = Array.ConvertAll(columns, column => column < unwrappedColumns ? MeasureCells(column) : MeasureWords(column));
        var spare = terminalWidth - widths.Sum() - (columns.Length * ColumnOverhead) - 1;
        if (spare < 0)
            return null;

        // Start with the columns that need the least, so that as few as possible wrap.
        foreach (var column in columns.OrderBy(column => MeasureCells(column) - widths[column]))
        {
            var extra = Math.Min(spare, MeasureCells(column) - widths[column]);
            widths[column] += extra;
            spare -= extra;
        }

        return widths;

        int MeasureCells(int column) => rows.Max(row => row[column].GetCellWidth());

        int MeasureWords(int column) => rows.SelectMany(row => row[column].Split(' ')).Max(word => word.GetCellWidth());
    }

    /// <summary>Returns a line with the first cell, followed by indented lines with the other cells and their titles.</summary>
    private static List<string> FormatListItem(string[] titles, string[] row, int terminalWidth)
    {
        List<string> lines = [row[0]];
        foreach (var (title, cell) in titles.Zip(row).Skip(1))
        {
            if (cell.Length == 0)
                continue;

            var field = $"{Gap}{title}: {cell}";
            var fitsOnLastLine = lines.Count > 1 && (lines[^1] + field).GetCellWidth() <= terminalWidth;
            if (fitsOnLastLine)
                lines[^1] += field;
            else
                lines.Add(field);
        }

        return lines;
    }
}
