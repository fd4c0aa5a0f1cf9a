namespace RedisLocking.FaultTests.Histories;

/// <summary>Contains the event counts of a history, which show that a run without violations did real work.</summary>
internal sealed record HistoryCounts
{
    public required int Attempts { get; init; }

    public required int Grants { get; init; }

    public required int Rejections { get; init; }

    /// <summary>Gets the number of attempts whose outcome in Redis is unknown.</summary>
    public required int Unavailable { get; init; }

    public required int Losses { get; init; }

    public required IReadOnlyDictionary<ReleaseOutcome, int> Releases { get; init; }

    public required IReadOnlyDictionary<WriteOutcome, int> Writes { get; init; }

    public required IReadOnlyDictionary<string, int> Faults { get; init; }

    /// <summary>Gets the number of overlaps that a fault window allows and that fencing tokens distinguish.</summary>
    public required int DocumentedDoubleHolds { get; init; }

    public static HistoryCounts From(History history, int documentedDoubleHolds) => new()
    {
        Attempts = history.Events.Count(item => item is Requested),
        Grants = history.Leases.Count,
        Rejections = history.Events.Count(item => item is Rejected),
        Unavailable = history.Events.Count(item => item is Unavailable),
        Losses = history.Events.Count(item => item is Lost),
        Releases = history.Events.OfType<Released>().CountBy(item => item.Outcome).ToDictionary(),
        Writes = history.Events.OfType<Wrote>().CountBy(item => item.Outcome).ToDictionary(),
        Faults = history.Events.OfType<Fault>().CountBy(item => item.Name).ToDictionary(),
        DocumentedDoubleHolds = documentedDoubleHolds,
    };

    public override string ToString() =>
        $"{Attempts} attempts, {Grants} grants, {Rejections} rejected, {Unavailable} unavailable, {Losses} lost; " +
        $"releases: {FormatCounts(Releases)}; writes: {FormatCounts(Writes)}; faults: {FormatCounts(Faults)}; {DocumentedDoubleHolds} documented double holds";

    private static string FormatCounts<T>(IReadOnlyDictionary<T, int> counts) =>
        counts.Count == 0 ? "none" : string.Join(", ", counts.OrderByDescending(item => item.Value).Select(item => $"{item.Value} {item.Key}"));
}
