using System.Globalization;

namespace RedisLocking.Core.Locks;

/// <summary>
/// Represents the parts of a lease ID: <c>v1/machine/pid/random/sequence</c>. If the lease has an owner label, the percent-encoded label
/// precedes the random part. The ID of a detached lease is <c>v1/~detached/0/…</c>, with the handle's verifier as the random part and the
/// fencing token as the sequence number.
/// </summary>
/// <remarks>A <em>detached lease</em> isn't owned by a process. Any process that has its handle can use it.</remarks>
internal readonly record struct LeaseIdText(string? Machine, int? ProcessId, string? Owner, DateTimeOffset? Since)
{
    public const string Version = "v1";

    /// <summary>The placeholder for the machine name. A real machine name never contains <c>~</c>.</summary>
    private const string NoMachine = "~detached";

    private const string ReleasedMarker = "released-";

    /// <summary>The prefix of the IDs of detached leases.</summary>
    public const string DetachedPrefix = Version + "/" + NoMachine + "/0/";

    public bool IsDetached => Machine is null && Since is not null;

    /// <summary>Escapes a label, so that none of its characters has a meaning in an ID, a message or a script.</summary>
    public static string Escape(string owner) => Uri.EscapeDataString(owner);

    /// <summary>
    /// Returns the ID under which the store retains a released lease for the rest of its minimum hold time. No process or handle owns this
    /// ID. It preserves the holder and lock type, so all versions can parse it.
    /// </summary>
    public static string ToReleasedId(string leaseId)
    {
        var lastSlash = leaseId.LastIndexOf('/');
        var randomPartStart = leaseId.LastIndexOf('/', lastSlash - 1) + 1;
        return leaseId.Insert(randomPartStart, ReleasedMarker);
    }

    /// <summary>
    /// Determines whether the ID was created by <see cref="ToReleasedId"/>. An owner label can't cause a false match, because it's in a
    /// different segment.
    /// </summary>
    public static bool IsReleased(string leaseId)
    {
        var withoutSequence = leaseId.AsSpan(0, Math.Max(0, leaseId.LastIndexOf('/')));
        var randomPart = withoutSequence[(withoutSequence.LastIndexOf('/') + 1)..];
        return randomPart.StartsWith(ReleasedMarker, StringComparison.Ordinal);
    }

    /// <summary>Parses an ID, such as <c>v1/host/42/owner/random/1700000000000000r</c>. Parts that cannot be read are null.</summary>
    public static LeaseIdText Parse(string leaseId)
    {
        if (leaseId.Split('/') is not [Version, var machine, var process, .. var ownerSegments, _, var sequence])
            return default;
        if (ownerSegments.Length > 1)
            return default;
        if (!int.TryParse(process, NumberStyles.None, CultureInfo.InvariantCulture, out var processId))
            return default;

        var owner = ownerSegments is [var escaped] ? Uri.UnescapeDataString(escaped) : null;
        return machine == NoMachine
            ? new LeaseIdText(Machine: null, ProcessId: null, owner, ParseTime(sequence))
            : new LeaseIdText(machine, processId, owner, ParseTime(sequence));
    }

    // Parses the sequence number, which is the Unix time in microseconds followed by the lock type suffix.
    private static DateTimeOffset? ParseTime(string sequence)
    {
        var digits = sequence.AsSpan();
        var suffixStart = digits.IndexOfAnyExceptInRange('0', '9');
        if (suffixStart >= 0)
            digits = digits[..suffixStart];
        if (!long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var microseconds))
            return null;

        var maxMicroseconds = (DateTimeOffset.MaxValue - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        return microseconds <= maxMicroseconds ? DateTimeOffset.UnixEpoch.AddMicroseconds(microseconds) : null;
    }
}
