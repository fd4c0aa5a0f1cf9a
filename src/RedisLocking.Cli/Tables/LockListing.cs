using RedisLocking.Cli.Backends;
using Spectre.Console;

namespace RedisLocking.Cli.Tables;

/// <summary>Shows locks as a table on a terminal.</summary>
internal static class LockListing
{
    public static void Write(IReadOnlyList<LockSeen> locks)
    {
        if (locks.Count == 0)
            AnsiConsole.WriteLine("no locks are held");
        else
            AnsiConsole.Write(Of(locks));
    }

    public static Table Of(IReadOnlyList<LockSeen> locks) =>
        TextTable.Of(LockRow.Titles, LockRow.Of(locks, LockRow.WhoForPerson).Select(row => row.Cells));
}
