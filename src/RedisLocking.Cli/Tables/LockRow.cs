using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Tables;

/// <summary>Represents one row of a lock list: a holder of a lock, or a lock without holders.</summary>
internal sealed record LockRow(string Lock, string Type, string Holder, string EndsIn, string Waiters)
{
    public static readonly IReadOnlyList<string> Titles = ["lock", "type", "held by", "expires in", "waiting"];

    public IReadOnlyList<string> Cells => [Lock, Type, Holder, EndsIn, Waiters];

    /// <summary>Creates the rows for a list of locks.</summary>
    /// <param name="locks">The locks.</param>
    /// <param name="who">Formats a holder.</param>
    public static IEnumerable<LockRow> Of(IEnumerable<LockSeen> locks, Func<HolderSeen, string> who) =>
        locks.SelectMany(seen => Of(seen, who));

    private static IEnumerable<LockRow> Of(LockSeen seen, Func<HolderSeen, string> who)
    {
        // LockName escapes control characters, so that they never reach a terminal.
        var name = new LockName(seen.Name).ToString();
        var type = seen.Permits is { } permits ? string.Create(CultureInfo.InvariantCulture, $"semaphore {seen.HolderCount}/{permits}") : seen.Type;
        var waiters = seen.Waiters.ToString(CultureInfo.InvariantCulture);
        return seen.Holders.Count == 0
            ? [new LockRow(name, type, "", "", waiters)]
            : seen.Holders.Select(
                holder => new LockRow(name, holder.Mode is { } mode ? $"{type} ({mode})" : type, who(holder), EndsInOf(holder), waiters));
    }

    public static string Who(HolderSeen holder) => Who(holder.Owner, holder.Machine, holder.ProcessId);

    /// <summary>
    /// Formats a holder for a terminal, with a note if it has released the lock. Piped output omits the note, because programs compare that column.
    /// </summary>
    public static string WhoForPerson(HolderSeen holder) => holder.Released ? $"{Who(holder)}: released, in its minimum hold" : Who(holder);

    public static string Who(string? owner, string? machine, int? processId)
    {
        var process = machine is null ? "" : string.Create(CultureInfo.InvariantCulture, $"{machine}/{processId}");
        return (owner, process) switch
        {
            (null, "") => "somebody with a handle", // Programs can match this value in piped output.
            (null, _) => process,
            (_, "") => owner,
            _ => $"{owner} ({process})",
        };
    }

    private static string EndsInOf(HolderSeen holder) =>
        holder.ExpiresIn is { } seconds ? DurationText.Rounded(TimeSpan.FromSeconds(Math.Max(seconds, 0))) : "never";
}
