using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Reporting;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>
/// Measures the time from one process's release call until another process's acquire call returns. The baseline is an idle round trip, which is
/// the lower bound for a handoff.
/// </summary>
internal sealed class HandoffScenario : IScenario
{
    private static readonly TimeSpan Idle = TimeSpan.FromMilliseconds(5);

    // A handoff is measured only if the waiter called acquire at least this long before the release, so that it was already queued.
    private static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(8);
    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(15);

    // Randomize the hold time so that releases occur at every phase of a waiter's polling interval.
    private const int HoldSpreadMs = 20;

    public string Name => "handoff";

    public string Summary => "a holder releases, and a waiter in another process gets the lock";

    public TimeSpan EstimatedDuration => TimeSpan.FromSeconds(65);

    public async IAsyncEnumerable<Measurement> RunAsync(BenchmarkRun run)
    {
        yield return await MeasureAsync(run, "2 processes", run.Endpoint);
        if (run.Network is not null)
            yield return await MeasureAsync(run, "2 processes, network", run.Network.Endpoint);
    }

    private async Task<Measurement> MeasureAsync(BenchmarkRun run, string title, string endpoint)
    {
        var workers = await run.ConnectSharedWorkersAsync(endpoint);
        var runners = ParticipantSet.WithMutexes.Select(participant => new HandoffRunner(workers, $"handoff:{title}", participant)).ToArray();
        var length = run.GetTurnDuration(seconds: 1, quickSeconds: 0.2);
        var rounds = await run.AlternateAsync([.. runners.Select(CreateTurn)]);

        var measurement = new Measurement(Name, title, "µs");
        foreach (var (participant, results) in ParticipantSet.WithMutexes.Zip(rounds))
        {
            var handoffs = results.SelectMany(round => round.Handoffs).ToArray();
            measurement.Add(participant, results.Select(round => round.Handoffs.Median()), ("longest", handoffs.Max()), ("handoffs", handoffs.Length));
        }

        return measurement.Add("idle PING", rounds[0].Select(round => round.RoundTrips.Median()));

        Func<Task<Round>> CreateTurn(HandoffRunner runner) => () => runner.RunAsync(length);
    }

    private sealed record Round(IReadOnlyList<double> Handoffs, IReadOnlyList<double> RoundTrips);

    /// <summary>Passes a participant's lock back and forth between two workers, with a PING between handoffs.</summary>
    private sealed class HandoffRunner(WorkerPool workers, string name, string participant)
    {
        private readonly AcquireRequest _acquire = new(name, participant);

        public async Task<Round> RunAsync(TimeSpan length)
        {
            var handoffs = new List<double>();
            var roundTrips = new List<double>();
            var holder = workers[0];
            var waiter = workers[1];
            await holder.SendAsync<AcquiredReply>(_acquire);
            for (var clock = new TurnClock(length); clock.IsRunning || handoffs.Count == 0;)
            {
                var acquire = waiter.SendAsync<AcquiredReply>(_acquire, Worker.MaxWait);
                var holdTime = HoldTime + TimeSpan.FromMilliseconds(Random.Shared.Next(HoldSpreadMs));
                var released = await holder.SendAsync<ReleasedReply>(new ReleaseRequest(holdTime));
                var acquired = await acquire;
                (holder, waiter) = (waiter, holder);
                var wasWaiterQueued = Stopwatch.GetElapsedTime(acquired.CalledAt, released.CalledAt) >= MinWait;
                if (wasWaiterQueued)
                    handoffs.Add(Stopwatch.GetElapsedTime(released.CalledAt, acquired.At).TotalMicroseconds);

                var ping = await waiter.SendAsync<PingReply>(new PingRequest(Idle));
                roundTrips.Add(TimeSpan.FromSeconds((double)ping.Ticks / Stopwatch.Frequency).TotalMicroseconds);
            }

            await holder.SendAsync<ReleasedReply>(new ReleaseRequest(TimeSpan.Zero));
            return new Round(handoffs, roundTrips);
        }
    }
}
