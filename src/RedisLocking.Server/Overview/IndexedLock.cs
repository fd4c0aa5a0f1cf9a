using System.Runtime.InteropServices;

namespace RedisLocking.Server.Overview;

/// <summary>Represents the index entry of a held lock, with the values for searching and sorting.</summary>
/// <param name="Name">The lock.</param>
/// <param name="HolderText">The owner labels and machines of the holders, one per line.</param>
/// <param name="Since">The time when the first holder acquired the lock, or <see cref="DateTimeOffset.MaxValue"/> if it's unknown.</param>
/// <param name="HolderCount">The number of holders.</param>
/// <param name="Waiters">The number of waiters.</param>
/// <param name="SeenAt">The time when the lock was read, according to this service instance.</param>
internal sealed record IndexedLock(string Name, string HolderText, DateTimeOffset Since, int HolderCount, int Waiters, DateTimeOffset SeenAt)
{
    public static IndexedLock From(LockInfo info, DateTimeOffset seenAt)
    {
        var acquiredAt = info.Holders is [{ Since: { } since }, ..] ? since : DateTimeOffset.MaxValue;
        return new(info.Name.Value, GetHolderText(info.Holders), acquiredAt, info.HolderCount, info.Waiters, seenAt);
    }

    // Most locks have one holder with either a label or a machine, so that string is reused without an allocation.
    private static string GetHolderText(IReadOnlyList<LockHolder> holders) => holders switch
    {
        [] => "",
        [{ Machine: null } holder] => holder.Owner ?? "",
        [{ Owner: null } holder] => holder.Machine ?? "",
        _ => string.Join('\n', GetOwnersAndMachines(holders)),
    };

    private static IEnumerable<string> GetOwnersAndMachines(IReadOnlyList<LockHolder> holders) => holders
        .SelectMany(holder => new[] { holder.Owner, holder.Machine })
        .OfType<string>()
        .Distinct(StringComparer.Ordinal);
}

/// <summary>Represents the locks whose names have the same prefix.</summary>
/// <param name="Prefix">The prefix, up to and including its <c>:</c> or <c>/</c>.</param>
/// <param name="LockCount">The number of held locks.</param>
/// <param name="Waiters">The number of waiters for these locks.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LockGroup(string Prefix, int LockCount, int Waiters);
