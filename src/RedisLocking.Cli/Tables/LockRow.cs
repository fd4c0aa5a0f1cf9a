using System.Globalization;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Tables;

/// <summary>One row of a list: a holder of a lock, or a lock without holders.</summary>
internal sealed record LockRow(string Lock, string Type, string Holder, string EndsIn, string Waiters)
{
    public static readonly IReadOnlyList<string> Titles = ["lock", "type", "held by", "ends in", "waiting"];

    public IReadOnlyList<string> Cells => [Lock, Type, Holder, EndsIn, Waiters];

    /// <param name="locks">The locks.</param>
    /// <param name="who">Describes a holder.</param>
    public static IEnumerable<LockRow> Of(IEnumerable<LockSeen> locks, Func<HolderSeen, string> who) => locks.SelectMany(seen => Of(seen, who));

    private static IEnumerable<LockRow> Of(LockSeen seen, Func<HolderSeen, string> who)
    {
        // Names are printed in the library's form, so no control character of a name reaches a terminal.
        var name = new LockName(seen.Name).ToString();
        var type = seen.Permits is { } permits ? string.Create(CultureInfo.InvariantCulture, $"semaphore {seen.HolderCount}/{permits}") : seen.Type;
        var waiters = seen.Waiters.ToString(CultureInfo.InvariantCulture);
        return seen.Holders.Count == 0
            ? [new LockRow(name, type, "", "", waiters)]
            : seen.Holders.Select(holder => new LockRow(name, holder.Mode is { } mode ? $"{type} ({mode})" : type, who(holder), EndsInOf(holder), waiters));
    }

    public static string Who(HolderSeen holder) => Who(holder.Owner, holder.Machine, holder.ProcessId);

    /// <summary>Same, with a mark if the holder has released the lock. It is not for a pipe, because programs compare that cell.</summary>
    public static string WhoForPerson(HolderSeen holder) => holder.Released ? $"{Who(holder)}: released, in its minimum hold" : Who(holder);

    public static string Who(string? owner, string? machine, int? processId)
    {
        var process = machine is null ? "" : string.Create(CultureInfo.InvariantCulture, $"{machine}/{processId}");
        return (owner, process) switch
        {
            (null, "") => "somebody with a handle",
            (null, _) => process,
            (_, "") => owner,
            _ => $"{owner} ({process})",
        };
    }

    private static string EndsInOf(HolderSeen holder) => holder.ExpiresIn is { } seconds ? DurationText.Rounded(TimeSpan.FromSeconds(Math.Max(seconds, 0))) : "never";
}
