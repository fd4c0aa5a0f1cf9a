namespace RedisLocking.FaultTests.Histories;

/// <summary>Contains the event counts of a history, which show that a run without violations did real work.</summary>
internal sealed record HistoryCounts
{
    public required int Asks { get; init; }

    public required int Grants { get; init; }

    public required int Refusals { get; init; }

    /// <summary>Gets the number of attempts whose outcome in Redis is unknown.</summary>
    public required int Unavailable { get; init; }

    public required int Losses { get; init; }

    public required IReadOnlyDictionary<ReleaseOutcome, int> Releases { get; init; }

    public required IReadOnlyDictionary<WriteOutcome, int> Writes { get; init; }

    public required IReadOnlyDictionary<string, int> Faults { get; init; }

    /// <summary>Gets the number of overlaps that a fault window allows and that fencing tokens distinguish.</summary>
    public required int DocumentedDoubleHolds { get; init; }

    public static HistoryCounts Of(History history, int documentedDoubleHolds) => new()
    {
        Asks = history.Events.Count(one => one is Asked),
        Grants = history.Leases.Count,
        Refusals = history.Events.Count(one => one is Refused),
        Unavailable = history.Events.Count(one => one is Unavailable),
        Losses = history.Events.Count(one => one is Lost),
        Releases = history.Events.OfType<Released>().CountBy(one => one.Outcome).ToDictionary(),
        Writes = history.Events.OfType<Wrote>().CountBy(one => one.Outcome).ToDictionary(),
        Faults = history.Events.OfType<Fault>().CountBy(one => one.What).ToDictionary(),
        DocumentedDoubleHolds = documentedDoubleHolds,
    };

    public override string ToString() =>
        $"{Asks} asks, {Grants} grants, {Refusals} refused, {Unavailable} unavailable, {Losses} lost; " +
        $"releases: {List(Releases)}; writes: {List(Writes)}; faults: {List(Faults)}; {DocumentedDoubleHolds} documented double holds";

    private static string List<T>(IReadOnlyDictionary<T, int> counts) =>
        counts.Count == 0 ? "none" : string.Join(", ", counts.OrderByDescending(one => one.Value).Select(one => $"{one.Value} {one.Key}"));
}
