using System.Globalization;
using System.Security.Cryptography;

namespace RedisLocking.Core.Locks;

/// <summary>
/// Creates lease ids of the form <c>v1/machine/pid/random/sequence</c>, followed by a suffix for the kind of the lock.
/// Each grant has its own id. The parts are readable, for people who look into the store (see <see cref="LeaseIdText"/>).
/// <c>v1</c> is the version of the format. The random part distinguishes two processes that had the same pid. The
/// sequence is the clock in microseconds, or the last sequence plus one if that is greater.
/// </summary>
internal sealed class LeaseIds
{
    private const int LongestMachine = 64;
    private const int RandomLength = 11;

    // Tells scripts that this process sends alerts (Waiting/alert.lua). No id of the first two releases has this letter.
    private const string SendsAlerts = "o";

    private readonly TimeProvider _time;
    private readonly string _machine;
    private readonly string _process;
    private long _sequence;

    public LeaseIds(TimeProvider time)
        : this(time, Machine(), Environment.ProcessId, SendsAlerts + RandomNumberGenerator.GetString("abcdefghijkmnpqrstuvwxyz23456789", RandomLength))
    {
    }

    /// <summary>For the simulation, whose ids must be the same in each run.</summary>
    public LeaseIds(TimeProvider time, string machine, int processId, string random)
    {
        _time = time;
        Random = random;
        _machine = $"{LeaseIdText.Version}/{machine}/{processId.ToString(CultureInfo.InvariantCulture)}/";
        _process = $"{_machine}{Random}/";
    }

    /// <summary>The random part, which all ids of this provider share and no other provider has.</summary>
    public string Random { get; }

    /// <summary>Creates the id of a session.</summary>
    public Func<string> NextSession { get; init; } = SessionText.NewId;

    /// <param name="kind">The end of the id, by which the store recognizes the kind of the lock.</param>
    /// <param name="owner">The owner label, or null if there is none.</param>
    public string Next(string kind = "", string? owner = null) =>
        NextAt((_time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond, kind, owner);

    /// <summary>Same, for a caller that has already read the clock and must not read it here.</summary>
    public string NextAt(long unixMicroseconds, string kind = "", string? owner = null)
    {
        var process = owner is null ? _process : $"{_machine}{LeaseIdText.Escape(owner)}/{Random}/";
        return string.Create(CultureInfo.InvariantCulture, $"{process}{NextSequence(unixMicroseconds)}{kind}");
    }

    private long NextSequence(long now)
    {
        while (true)
        {
            var last = Volatile.Read(ref _sequence);
            var next = Math.Max(last + 1, now);
            if (Interlocked.CompareExchange(ref _sequence, next, last) == last)
                return next;
        }
    }

    private static string Machine()
    {
        var name = Environment.MachineName.AsSpan();
        return string.Create(Math.Min(name.Length, LongestMachine), name, static (safe, machine) =>
        {
            for (var index = 0; index < safe.Length; index++)
                safe[index] = char.IsAsciiLetterOrDigit(machine[index]) || machine[index] is '-' or '.' or '_' ? machine[index] : '-';
        });
    }
}
