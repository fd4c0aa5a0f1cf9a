using System.Globalization;

namespace RedisLocking.TestWorker.Campaign;

/// <summary>What a worker of a fault campaign is told on its command line.</summary>
/// <param name="ConnectionString">The Redis whose locks it takes; several with semicolons between them are a quorum.</param>
/// <param name="Seed">Of all its choices.</param>
/// <param name="Flows">How many of them take locks at once.</param>
/// <param name="Ttl">The longest TTL of the leases of its flows.</param>
/// <param name="LongestHold">How long it holds at most; most of its holds are of some milliseconds.</param>
/// <param name="Register">The server that keeps the fenced registers, and that nothing ever happens to.</param>
/// <param name="IsHeldOff">Whether it sets <c>RestartHoldOff</c>.</param>
/// <param name="ReplicaAcks">The option of that name.</param>
/// <param name="ReleasesInBackground">Whether it sets <c>ReleaseInBackground</c>, and goes on before its releases are answered.</param>
/// <param name="Trusted">The hash of the certificate to trust, or null without TLS.</param>
internal sealed record CampaignOptions(
    string ConnectionString, int Seed, int Flows, TimeSpan Ttl, TimeSpan LongestHold, string Register,
    bool IsHeldOff, int ReplicaAcks, bool ReleasesInBackground, string? Trusted)
{
    private const string Usage = "SEED FLOWS TTL_MS LONGEST_HOLD_MS REGISTER IS_HELD_OFF REPLICA_ACKS IN_BACKGROUND [CERTIFICATE_HASH]";

    public bool IsQuorum => ConnectionString.Contains(';', StringComparison.Ordinal);

    /// <summary>Reads the arguments in the order of <see cref="Usage"/>.</summary>
    public static CampaignOptions Parse(string connectionString, string[] arguments) => arguments switch
    {
        [var seed, var flows, var ttl, var hold, var register, var heldOff, var acks, var inBackground, .. var trusted] => new(
            connectionString, Number(seed), Number(flows), Milliseconds(ttl), Milliseconds(hold), register,
            bool.Parse(heldOff), Number(acks), bool.Parse(inBackground), trusted.FirstOrDefault()),
        _ => throw new ArgumentException($"'{string.Join(' ', arguments)}' is not {Usage}.", nameof(arguments)),
    };

    /// <summary>Returns the longer TTL if it is allowed. No TTL may be above a hold-off.</summary>
    public TimeSpan TtlUpTo(TimeSpan wanted) => IsHeldOff ? Ttl : wanted;

    private static TimeSpan Milliseconds(string text) => TimeSpan.FromMilliseconds(Number(text));

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
