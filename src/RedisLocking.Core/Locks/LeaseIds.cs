using System.Globalization;
using System.Security.Cryptography;

namespace RedisLocking.Core.Locks;

/// <summary>
/// Creates a unique lease ID for each acquisition, in the format <c>v1/machine/pid/random/sequence</c> followed by a lock type suffix. The
/// parts are human-readable to help with inspecting the store (see <see cref="LeaseIdText"/>). <c>v1</c> is the format version. The random
/// part distinguishes processes that had the same process ID. The sequence number is the current time in microseconds, or the previous
/// sequence number plus one if that is greater.
/// </summary>
internal sealed class LeaseIds
{
    private const int MaxMachineNameLength = 64;
    private const int RandomLength = 11;
    private const string RandomAlphabet = "abcdefghijkmnpqrstuvwxyz23456789";

    // The first letter of the random part. It indicates to the scripts that this process sends alerts, which make queued callers check the lock again after
    // a handoff (see Waiting/alert.lua). The scripts also send alerts only to IDs that have it.
    private const string AlertSupportMarker = "o";

    private readonly TimeProvider _time;
    private readonly string _machinePrefix;
    private readonly string _providerPrefix;
    private long _sequence;

    public LeaseIds(TimeProvider time)
        : this(time, GetSafeMachineName(), Environment.ProcessId, AlertSupportMarker + RandomNumberGenerator.GetString(RandomAlphabet, RandomLength))
    {
    }

    /// <summary>
    /// Initializes a new instance of the <see cref="LeaseIds"/> class with fixed parts, for the simulation, whose IDs must be the same in
    /// every run.
    /// </summary>
    public LeaseIds(TimeProvider time, string machine, int processId, string random)
    {
        _time = time;
        Random = random;
        _machinePrefix = $"{LeaseIdText.Version}/{machine}/{processId.ToString(CultureInfo.InvariantCulture)}/";
        _providerPrefix = $"{_machinePrefix}{Random}/";
    }

    /// <summary>Gets the random part, which all IDs of this provider share and no other provider has.</summary>
    public string Random { get; }

    /// <summary>Gets the delegate that creates a session ID.</summary>
    public Func<string> CreateSessionId { get; init; } = SessionIds.Create;

    /// <summary>Creates a lease ID.</summary>
    /// <param name="kind">The suffix that identifies the lock type.</param>
    /// <param name="owner">The owner label, or null if there is none.</param>
    public string Next(string kind = "", string? owner = null)
    {
        var unixMicroseconds = (_time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        return NextAt(unixMicroseconds, kind, owner);
    }

    /// <summary>Creates an ID for a caller that has already read the clock and must not read it again here.</summary>
    public string NextAt(long unixMicroseconds, string kind = "", string? owner = null)
    {
        var prefix = owner is null ? _providerPrefix : $"{_machinePrefix}{LeaseIdText.Escape(owner)}/{Random}/";
        var sequence = NextSequence(unixMicroseconds);
        return string.Create(CultureInfo.InvariantCulture, $"{prefix}{sequence}{kind}");
    }

    private long NextSequence(long unixMicroseconds)
    {
        while (true)
        {
            var previous = Volatile.Read(ref _sequence);
            var next = Math.Max(previous + 1, unixMicroseconds);
            if (Interlocked.CompareExchange(ref _sequence, next, previous) == previous)
                return next;
        }
    }

    internal static string GetSafeMachineName()
    {
        var name = Environment.MachineName.AsSpan();
        return string.Create(Math.Min(name.Length, MaxMachineNameLength), name, static (safe, machine) =>
        {
            for (var index = 0; index < safe.Length; index++)
            {
                var character = machine[index];
                var isSafe = char.IsAsciiLetterOrDigit(character) || character is '-' or '.' or '_';
                safe[index] = isSafe ? character : '-';
            }
        });
    }
}
