using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Output;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Tables;

/// <summary>Represents one row of a lock list: a holder of a lock, or a lock without holders.</summary>
internal sealed record LockRow(string Lock, string Type, string Holder, string ExpiresIn, string Waiters, DateTimeOffset? Since = null)
{
    /// <summary>Gets the columns of piped output. Programs depend on their number and order.</summary>
    public IReadOnlyList<string> Cells => [Lock, Type, Holder, ExpiresIn, Waiters];

    /// <summary>Creates the rows for a list of locks.</summary>
    /// <param name="locks">The locks.</param>
    /// <param name="formatHolder">Formats a holder.</param>
    public static IEnumerable<LockRow> CreateRows(IEnumerable<LockView> locks, Func<HolderView, string> formatHolder) =>
        locks.SelectMany(lockView => CreateRows(lockView, formatHolder));

    private static IEnumerable<LockRow> CreateRows(LockView lockView, Func<HolderView, string> formatHolder)
    {
        // LockName escapes control characters, so that they never reach a terminal.
        var name = new LockName(lockView.Name).ToString();
        var type = lockView.Permits is { } permits ? string.Create(CultureInfo.InvariantCulture, $"semaphore {lockView.HolderCount}/{permits}") : lockView.Type;
        var waiters = lockView.Waiters.ToString(CultureInfo.InvariantCulture);
        if (lockView.Holders.Count == 0)
            return [new LockRow(name, type, Holder: "", ExpiresIn: "", waiters)];

        return lockView.Holders.Select(holder =>
        {
            var typeAndMode = holder.Mode is { } mode ? $"{type} ({mode})" : type;
            return new LockRow(name, typeAndMode, formatHolder(holder), FormatExpiration(holder), waiters, holder.Since);
        });
    }

    public static string FormatHolder(HolderView holder) => FormatHolder(holder.Owner, holder.Machine, holder.ProcessId);

    /// <summary>
    /// Formats a holder for a terminal, with a note if the holder has released the lock but its minimum hold time hasn't elapsed. Piped output omits the
    /// note, because programs compare that column.
    /// </summary>
    public static string FormatHolderForTerminal(HolderView holder) =>
        holder.Released ? $"{FormatHolder(holder)}: released, in its minimum hold" : FormatHolder(holder);

    public static string FormatHolder(string? owner, string? machine, int? processId)
    {
        var process = machine is null ? "" : string.Create(CultureInfo.InvariantCulture, $"{machine}/{processId}");
        var holder = (owner, process) switch
        {
            (null, "") => "somebody with a handle", // Programs can match this value in piped output.
            (null, _) => process,
            (_, "") => owner,
            _ => $"{owner} ({process})",
        };
        return TerminalText.Escape(holder);
    }

    private static string FormatExpiration(HolderView holder) =>
        holder.ExpiresIn is { } seconds ? DurationText.FormatRounded(TimeSpan.FromSeconds(Math.Max(seconds, 0))) : "never";
}
