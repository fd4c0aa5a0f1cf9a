using System.Globalization;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>Represents the command-line options of a fault campaign worker.</summary>
/// <param name="ConnectionString">The Redis connection string. Multiple strings separated by semicolons form a quorum.</param>
/// <param name="Seed">The seed for all random choices.</param>
/// <param name="Flows">The number of async flows that acquire locks concurrently.</param>
/// <param name="Ttl">The maximum lease TTL for the flows.</param>
/// <param name="MaxHoldTime">The maximum hold time. Most locks are held for a few milliseconds.</param>
/// <param name="Register">The server that stores the fenced registers. No faults are injected into it.</param>
/// <param name="IsHeldOff">Whether to set <c>RestartHoldOff</c>.</param>
/// <param name="ReplicaAcks">The value of the <c>ReplicaAcks</c> option.</param>
/// <param name="ReleasesInBackground">Whether to set <c>ReleaseInBackground</c> and continue before releases complete.</param>
/// <param name="TrustedCertificateHash">The hash of the certificate to trust, or null if TLS isn't used.</param>
internal sealed record CampaignOptions(
    string ConnectionString, int Seed, int Flows, TimeSpan Ttl, TimeSpan MaxHoldTime, string Register,
    bool IsHeldOff, int ReplicaAcks, bool ReleasesInBackground, string? TrustedCertificateHash)
{
    private const string Usage = "SEED FLOWS TTL_MS LONGEST_HOLD_MS REGISTER IS_HELD_OFF REPLICA_ACKS IN_BACKGROUND [CERTIFICATE_HASH]";

    public bool IsQuorum => ConnectionString.Contains(';', StringComparison.Ordinal);

    /// <summary>Reads the arguments in the order of <see cref="Usage"/>.</summary>
    public static CampaignOptions Parse(string connectionString, string[] arguments) => arguments switch
    {
        [var seed, var flows, var ttl, var hold, var register, var heldOff, var acks, var inBackground, .. var trusted] => new(
            connectionString, ParseInt32(seed), ParseInt32(flows), ParseMilliseconds(ttl), ParseMilliseconds(hold), register,
            bool.Parse(heldOff), ParseInt32(acks), bool.Parse(inBackground), trusted.FirstOrDefault()),
        _ => throw new ArgumentException($"'{string.Join(' ', arguments)}' is not {Usage}.", nameof(arguments)),
    };

    /// <summary>Returns the requested TTL, or <see cref="Ttl"/> if a hold-off is set, because no TTL can exceed the hold-off.</summary>
    public TimeSpan LimitTtl(TimeSpan requested) => IsHeldOff ? Ttl : requested;

    private static TimeSpan ParseMilliseconds(string text) => TimeSpan.FromMilliseconds(ParseInt32(text));

    private static int ParseInt32(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
