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
        await using var participantSet = await ParticipantSet.OpenAsync(redis, locks, run.KeyPrefix);
        IWaitingParticipant[] participants = [.. Compared.Select(title => participantSet.Get(title))];
        await using var holderProcesses = await run.StartWorkersAsync(participants.Length);

        foreach (var (lockName, holderLocation) in new[] { (HeldHere, "here"), (HeldElsewhere, "elsewhere") })
        {
            foreach (var workerCount in run.Options.Workers ?? DefaultWorkers)
            {
                // Reacquire the locks for each case, because the raw lock isn't renewed.
                var localLeases = new List<IAsyncDisposable>();
                foreach (var participant in participants)
                    localLeases.Add(await participant.AcquireAsync(HeldHere, run.Stop));
                await holderProcesses.SendToAllAsync<AcquiredReply>(
                    processIndex => new AcquireRequest(HeldElsewhere, participants[processIndex].Name));

                yield return await MeasureAsync(run, redis, participants, workerCount, lockName, holderLocation);

                foreach (var lease in localLeases)
                    await lease.DisposeAsync();
                await holderProcesses.SendToAllAsync<ReleasedReply>(_ => new ReleaseRequest(TimeSpan.Zero));
            }
        }
    }

    private async Task<Measurement> MeasureAsync(
        BenchmarkRun run, RedisClient redis, IReadOnlyList<IWaitingParticipant> participants, int workerCount, string lockName, string holderLocation)
    {
        var turnDuration = run.GetTurnDuration(seconds: 0.4, quickSeconds: 0.1);
        var rounds = await run.AlternateAsync([.. participants.Select(CreateTurn)]);

        var concurrency = workerCount == 1 ? "1 worker" : $"{workerCount} workers";
        var measurement = new Measurement(Name, $"{concurrency}, held {holderLocation}", "failed attempts/s");
        foreach (var (participant, results) in participants.Zip(rounds))
            measurement.Add(participant.Name, [.. results.Select(result => result.Load)], ("commands", results.Median(result => result.Commands)));
        return measurement;

        Func<Task<(LoadResult Load, double Commands)>> CreateTurn(IWaitingParticipant participant)
        {
            var work = participant.CreateWorker([lockName], areFree: false);
            return async () =>
            {
                var before = await ServerCommands.ReadAsync(redis);
                var load = await Load.RunAsync(workerCount, turnDuration, (_, clock) => work(clock), run.Stop);
                var after = await ServerCommands.ReadAsync(redis);
                return (load, (double)after.Since(before).All / load.Operations);
            };
        }
    }
}
