using Spectre.Console;

namespace RedisLocking.Cli.Tables;

/// <summary>Creates a table whose cells are never parsed as markup.</summary>
internal static class TextTable
{
    public static Table Create(IEnumerable<string> titles, IEnumerable<IEnumerable<string>> rows)
    {
        var table = new Table().RoundedBorder().Expand();
        foreach (var title in titles)
            table.AddColumn(title);
        foreach (var row in rows)
            table.AddRow([.. row.Select(cell => new Text(cell))]);
        return table;
    }
}
