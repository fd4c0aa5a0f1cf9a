using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Measures failed attempts to acquire a lock without waiting, when this process or another one holds it.</summary>
internal sealed class FailedAcquireScenario : IScenario
{
    private const string HeldHere = "refuse:here";
    private const string HeldElsewhere = "refuse:elsewhere";

    private static readonly int[] DefaultWorkers = [1];

    // RedLock.net is excluded because, by default, it pauses and retries before it fails.
    private static readonly string[] Compared = [RedisLockingParticipant.Title, RawParticipant.Title, DistributedLockParticipant.Title];

    public string Name => "refuse";

    public string Summary => "try to acquire a lock that is held, without waiting";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(20);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        await using var redis = await run.ConnectAsync();
        await using var locks = redis.CreateProvider(run.KeyPrefix);
        await using var set = await ParticipantSet.OpenAsync(redis, locks, run.KeyPrefix);
        IWaitingParticipant[] participants = [.. Compared.Select(title => set.Get(title))];
        await using var others = await run.StartWorkersAsync(participants.Length);

        foreach (var (name, holder) in new[] { (HeldHere, "here"), (HeldElsewhere, "elsewhere") })
        {
            foreach (var workers in run.Options.Workers ?? DefaultWorkers)
            {
                // Reacquire the locks for each case, because the raw lock isn't renewed.
                var held = new List<IAsyncDisposable>();
                foreach (var participant in participants)
                    held.Add(await participant.AcquireAsync(HeldHere, run.Stop));
                await others.SendToAllAsync<AcquiredReply>(other => new AcquireRequest(HeldElsewhere, participants[other].Name));

                yield return await MeasureAsync(run, redis, participants, workers, name, holder);

                foreach (var hold in held)
                    await hold.DisposeAsync();
                await others.SendToAllAsync<ReleasedReply>(_ => new ReleaseRequest(TimeSpan.Zero));
            }
        }
    }

    private async Task<Measurement> MeasureAsync(
        BenchmarkRun run, RedisClient redis, IReadOnlyList<IWaitingParticipant> participants, int workers, string name, string holder)
    {
        var turn = run.GetTurnDuration(seconds: 0.4, quickSeconds: 0.1);
        var rounds = await run.AlternateAsync([.. participants.Select(CreateTurn)]);

        var concurrency = workers == 1 ? "1 worker" : $"{workers} workers";
        var measurement = new Measurement(Name, $"{concurrency}, held {holder}", "failed attempts/s");
        foreach (var (participant, results) in participants.Zip(rounds))
            measurement.Add(participant.Name, [.. results.Select(result => result.Load)], ("commands", results.Median(result => result.Commands)));
        return measurement;

        Func<Task<(LoadResult Load, double Commands)>> CreateTurn(IWaitingParticipant participant)
        {
            var work = participant.CreateWorker([name], areFree: false);
            return async () =>
            {
                var before = await ServerCommands.ReadAsync(redis);
                var load = await Load.RunAsync(workers, turn, (_, clock) => work(clock), run.Stop);
                var after = await ServerCommands.ReadAsync(redis);
                return (load, (double)after.Since(before).All / load.Operations);
            };
        }
    }
}
