using System.Globalization;

namespace RedisLocking.Core.Locks;

/// <summary>
/// The parts of a lease id: <c>v1/machine/pid/random/sequence</c>. If the lease has an owner label, it stands before the
/// random part and is percent-escaped. The id of a detached lease is <c>v1/~detached/0/…</c>, with the handle's verifier
/// as the random part and the token as the sequence.
/// </summary>
internal readonly record struct LeaseIdText(string? Machine, int? ProcessId, string? Owner, DateTimeOffset? Since)
{
    public const string Version = "v1";

    /// <summary>Stands in place of a machine. The name of a machine never contains <c>~</c>.</summary>
    private const string NoMachine = "~detached";

    private const string ReleasedMark = "released-";

    /// <summary>The beginning of the ids of detached leases.</summary>
    public const string Detached = Version + "/" + NoMachine + "/0/";

    public bool IsDetached => Machine is null && Since is not null;

    /// <summary>Escapes a label, so that none of its characters has a meaning in an id, a message or a script.</summary>
    public static string Escape(string owner) => Uri.EscapeDataString(owner);

    /// <summary>
    /// The id under which the store keeps a released lease for the rest of its MinHold. No process and no handle has it. It keeps the
    /// holder and the kind, so all versions read it.
    /// </summary>
    public static string Released(string leaseId) => leaseId.Insert(leaseId.LastIndexOf('/', leaseId.LastIndexOf('/') - 1) + 1, ReleasedMark);

    /// <summary>Whether <see cref="Released"/> has made the id. An owner has an earlier part of the id.</summary>
    public static bool IsReleased(string leaseId)
    {
        var start = leaseId.AsSpan(0, Math.Max(0, leaseId.LastIndexOf('/')));
        return start[(start.LastIndexOf('/') + 1)..].StartsWith(ReleasedMark, StringComparison.Ordinal);
    }

    /// <summary>Parses an id. Parts that cannot be read are null.</summary>
    public static LeaseIdText Read(string leaseId)
    {
        if (leaseId.Split('/') is not [Version, var machine, var process, .. var middle, _, var sequence]
            || middle.Length > 1
            || !int.TryParse(process, NumberStyles.None, CultureInfo.InvariantCulture, out var processId))
        {
            return default;
        }

        var owner = middle is [var escaped] ? Uri.UnescapeDataString(escaped) : null;
        return machine == NoMachine
            ? new LeaseIdText(null, null, owner, Moment(sequence))
            : new LeaseIdText(machine, processId, owner, Moment(sequence));
    }

    // Microseconds since 1970, before the letters that mark the kind of lock.
    private static DateTimeOffset? Moment(string sequence)
    {
        var digits = sequence.AsSpan();
        if (digits.IndexOfAnyExceptInRange('0', '9') is var end and >= 0)
            digits = digits[..end];
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var microseconds) && microseconds <= (DateTimeOffset.MaxValue - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond
            ? DateTimeOffset.UnixEpoch.AddMicroseconds(microseconds)
            : null;
    }
}
