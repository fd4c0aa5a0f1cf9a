using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Registrations;
using RedisLocking.Benchmarks.Reporting;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures the README's registration from the HTTP request to the database, with and without the fence, and with other kinds of lock.</summary>
internal sealed class RegistrationScenario(string name, string summary, TimeSpan estimatedDuration, RegistrationCase[] cases) : IScenario
{
    private static readonly TimeSpan MaxWarmUp = TimeSpan.FromSeconds(120);

    private static readonly int[] DefaultCallers = [1, 32];

    public static RegistrationScenario Readme { get; } = new(
        "registration",
        "the README's registration on PostgreSQL, from end to end",
        TimeSpan.FromSeconds(90),
        [
            new("endpoint", RegistrationWork.Endpoint) { Guards = RegistrationGuards.Registration },
            new("MediatR", RegistrationWork.MediatR) { Guards = RegistrationGuards.Registration },
        ]);

    public static RegistrationScenario Variants { get; } = new(
        "variants",
        "the registration with other handlers and databases",
        TimeSpan.FromSeconds(180),
        [
            new("transaction behavior", RegistrationWork.TransactionBehavior),
            new("three rows", RegistrationWork.ThreeRows),
            new("read only", RegistrationWork.ReadOnly),
            new("idempotent", RegistrationWork.Insert) { Guards = RegistrationGuards.Idempotency },
            new("SQLite", RegistrationWork.Endpoint, DatabaseKind.Sqlite),
            new("SQLite, idempotent", RegistrationWork.Insert, DatabaseKind.Sqlite) { Guards = RegistrationGuards.Idempotency },
        ]);

#if EFCORE10
    public static RegistrationScenario MariaDb { get; } = new(
        "mariadb",
        "the registration on MariaDB",
        TimeSpan.FromSeconds(75),
        [
            new("MariaDB", RegistrationWork.Endpoint, DatabaseKind.MariaDb),
            new("MariaDB, idempotent", RegistrationWork.Insert, DatabaseKind.MariaDb) { Guards = RegistrationGuards.Idempotency },
        ]);
#endif

    public string Name => name;

    public string Summary => summary;

    public TimeSpan EstimatedDuration => estimatedDuration;

    public IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run) => cases
        .Where(registration => GetCallerCounts(run, registration).Any())
        .GroupBy(registration => (registration.Database, registration.Guards))
        .ToAsyncEnumerable()
        .SelectMany(group => RunGroupAsync(run, group.Key.Database, group.Key.Guards, group));

    private static string GetTitle(RegistrationCase registration, int callers) => $"{registration.Title}, {callers} {(callers == 1 ? "caller" : "callers")}";

    // SQLite has one writer at a time, so more callers would measure only the interval at which its driver retries.
    private static IEnumerable<int> GetCallerCounts(BenchmarkRun run, RegistrationCase registration) =>
        from callers in run.Options.Workers ?? DefaultCallers
        where callers == 1 || registration.Database != DatabaseKind.Sqlite
        where run.Options.IncludesCase(GetTitle(registration, callers))
        select callers;

    private static Func<Task<RegistrationTurn>>[] CreateTurns(List<Participant> participants, RegistrationLoad load, TimeSpan length) =>
        [.. participants.Select(participant => (Func<Task<RegistrationTurn>>)(() => load.RunTurnAsync(participant.App, length)))];

    private async IAsyncEnumerable<Measurement> RunGroupAsync(
        BenchmarkRun run, DatabaseKind kind, IReadOnlyList<RegistrationGuard> guards, IEnumerable<RegistrationCase> registrations)
    {
        await using var redis = await RedisClient.OpenAsync(run.Network?.Endpoint ?? run.Endpoint);
        await using var database = await RegistrationDatabase.StartAsync(kind, run.Options.Latency);
        var participants = new List<Participant>();
        try
        {
            foreach (var guard in guards)
                participants.Add(new Participant(guard.GetTitle(), await RegistrationApp.StartAsync(guard, database, redis, run.KeyPrefix)));

            foreach (var registration in registrations)
            {
                await foreach (var measurement in MeasureAsync(run, database, redis, participants, registration))
                    yield return measurement;
            }
        }
        finally
        {
            foreach (var participant in participants)
                await participant.App.DisposeAsync();
        }
    }

    private async IAsyncEnumerable<Measurement> MeasureAsync(
        BenchmarkRun run, RegistrationDatabase database, RedisClient redis, List<Participant> participants, RegistrationCase registration)
    {
        // One warm-up serves all numbers of callers. It uses the highest, so that it also fills the connection pools.
        var callerCounts = GetCallerCounts(run, registration).ToArray();
        var warmUpLoad = new RegistrationLoad(database, redis, registration.Work, callerCounts.Max(), run.Stop);
        await run.WarmUpAsync(MaxWarmUp, CreateTurns(participants, warmUpLoad, run.GetTurnDuration(seconds: 0.5, quickSeconds: 0.1)));

        foreach (var callers in callerCounts)
        {
            var load = new RegistrationLoad(database, redis, registration.Work, callers, run.Stop);
            var candidates = CreateTurns(participants, load, run.GetTurnDuration(seconds: 0.35, quickSeconds: 0.1));
            var rounds = await run.AlternateWithoutWarmUpAsync(turnsInRound: 1, candidates);
            var measurement = new Measurement(Name, GetTitle(registration, callers), "requests/s");
            foreach (var (participant, turns) in participants.Zip(rounds))
            {
                (string, double)[] columns =
                [
                    ("CPU µs", turns.Median(turn => turn.CpuMicroseconds)),
                    .. ServerCpuTimes.GetColumns(turns.Select(turn => turn.Servers)),
                    ("exceptions", turns.Median(turn => turn.Exceptions)),
                    ("round trips", turns.Median(turn => turn.RoundTrips)),
                ];
                measurement.Add(participant.Title, turns.Select(turn => turn.Load).ToArray(), columns);
            }

            yield return measurement;
        }
    }

    private sealed record Participant(string Title, RegistrationApp App);
}
