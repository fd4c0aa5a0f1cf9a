using RedisLocking.Cli.Backends;
using Spectre.Console;

namespace RedisLocking.Cli.Tables;

/// <summary>Shows locks as a table on a terminal.</summary>
internal static class TerminalLockTable
{
    public static void Write(IReadOnlyList<LockView> locks)
    {
        if (locks.Count == 0)
            AnsiConsole.WriteLine("no locks are held");
        else
            AnsiConsole.Write(Create(locks));
    }

    public static Table Create(IReadOnlyList<LockView> locks) =>
        TextTable.Create(LockRow.Titles, LockRow.CreateRows(locks, LockRow.FormatHolderForTerminal).Select(row => row.Cells));
}
