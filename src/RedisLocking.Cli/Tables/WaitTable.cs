using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Values;
using Spectre.Console;

namespace RedisLocking.Cli.Tables;

/// <summary>Writes waits as a table on a terminal, or as tab-separated lines.</summary>
internal static class WaitTable
{
    private static readonly string[] Titles = ["waiter", "holds", "waits for", "held by", "waited"];

    public static void Write(IReadOnlyList<WaitView> waits)
    {
        if (waits.Count == 0)
            AnsiConsole.WriteLine("no caller waits for a lock while it holds another");
        else
            AnsiConsole.Write(TextTable.Create(Titles, [.. waits.Select(GetCells)], unwrappedColumns: 3));
    }

    public static void WriteLines(IReadOnlyList<WaitView> waits, TextWriter output)
    {
        foreach (var wait in waits)
            output.WriteLine(string.Join('\t', GetCells(wait)));
    }

    private static string[] GetCells(WaitView wait) =>
    [
        LockRow.FormatHolder(wait.Owner, wait.Machine, wait.ProcessId),
        string.Join(", ", wait.Holds.Select(Escape)),
        Escape(wait.Name),
        string.Join(", ", wait.Holders.Select(LockRow.FormatHolder)),
        DurationText.FormatRounded(TimeSpan.FromSeconds(Math.Max(wait.Waited, 0))),
    ];

    private static string Escape(string name) => new LockName(name).ToString();
}
