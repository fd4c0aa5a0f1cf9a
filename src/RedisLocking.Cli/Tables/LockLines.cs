using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Tables;

/// <summary>Locks for <c>cut</c> and <c>awk</c>: one line for each holder, with tabs between the columns and without a title.</summary>
internal static class LockLines
{
    public static void Write(IReadOnlyList<LockSeen> locks, TextWriter output)
    {
        foreach (var row in LockRow.Of(locks, LockRow.Who))
            output.WriteLine(string.Join('\t', row.Cells));
    }
}
