using RedisLocking.Cli.Backends;

namespace RedisLocking.Cli.Tables;

/// <summary>Writes locks for tools such as <c>cut</c> and <c>awk</c>: one tab-separated line for each holder, without a header.</summary>
internal static class LockLines
{
    public static void Write(IReadOnlyList<LockView> locks, TextWriter output)
    {
        foreach (var row in LockRow.CreateRows(locks, LockRow.FormatHolder))
            output.WriteLine(string.Join('\t', row.Cells));
    }
}
