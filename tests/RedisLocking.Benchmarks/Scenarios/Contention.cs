using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>Represents the result of one turn of waiters that compete for a lock.</summary>
/// <param name="PerSecond">The acquisitions per second.</param>
/// <param name="Waits">The wait times, from the call until it returns or the turn is over.</param>
/// <param name="MaxWait">The longest wait.</param>
/// <param name="MaxWriterWait">The longest wait for a write lock.</param>
/// <param name="MaxWaitInLastProcess">The longest wait in the last process.</param>
/// <param name="Commands">The Redis commands per acquisition, including those in scripts.</param>
/// <param name="Scripts">The script calls per acquisition.</param>
/// <param name="Holds">The intervals in which the lock was held. Empty if no work runs under the lock.</param>
internal sealed record ContentionResult(
    double PerSecond, LatencyHistogram Waits, TimeSpan MaxWait, TimeSpan MaxWriterWait, TimeSpan MaxWaitInLastProcess, double Commands,
    double Scripts, IReadOnlyList<RecordedHold> Holds);

/// <summary>Runs turns in which waiters in one or more processes acquire the same lock as often as possible.</summary>
/// <param name="workers">The worker processes.</param>
/// <param name="redis">The connection that reads the command counts.</param>
/// <param name="turnDuration">The duration of a turn.</param>
internal sealed class Contention(WorkerPool workers, RedisClient redis, TimeSpan turnDuration)
{
    private static int _sequence;

    /// <summary>Runs one turn, and verifies that the recorded holders excluded each other.</summary>
    /// <param name="participant">The name of the lock implementation.</param>
    /// <param name="kinds">The lock kinds, from which each acquisition picks one at random.</param>
    /// <param name="waiters">The number of waiters in each process.</param>
    /// <param name="work">How long each lease is held.</param>
    public async Task<ContentionResult> RunAsync(string participant, IReadOnlyList<LockKind> kinds, IReadOnlyList<int> waiters, TimeSpan work = default)
    {
        var before = await ServerCommands.ReadAsync(redis);
        var lockName = $"contended:{_sequence}";
        _sequence++;
        var request = new ContendRequest(lockName, participant, kinds, Waiters: 0, work, SharedStart.GetStartTimestamp(), turnDuration);
        var replies = await workers.SendToAllAsync<ContendReply>(process => request with { Waiters = waiters[process] }, waiters.Count, turnDuration);
        var commands = (await ServerCommands.ReadAsync(redis)).Since(before);

        RecordedHold[] holds = [.. replies.SelectMany(reply => reply.Holds)];
        CheckExclusion(participant, holds);
        var acquisitions = replies.Sum(reply => reply.Acquisitions);
        return new ContentionResult(
            acquisitions / turnDuration.TotalSeconds,
            new LatencyHistogram(replies.Select(reply => reply.Waits)),
            Stopwatch.GetElapsedTime(0, replies.Max(reply => reply.MaxWait)),
            Stopwatch.GetElapsedTime(0, replies.Max(reply => reply.MaxWriterWait)),
            Stopwatch.GetElapsedTime(0, replies[^1].MaxWait),
            (double)commands.All / acquisitions,
            (double)commands.Scripts / acquisitions,
            holds);
    }

    // Each recorded interval starts after the acquisition and stops before the release, so an overlap proves concurrent holders.
    public static void CheckExclusion(string participant, RecordedHold[] holds)
    {
        var concurrentHolds = new List<RecordedHold>();
        foreach (var hold in holds.OrderBy(hold => hold.From))
        {
            concurrentHolds.RemoveAll(previous => previous.Until <= hold.From);
            concurrentHolds.Add(hold);
            var maxHolders = hold.Kind == LockKind.Permit ? ParticipantSet.Permits : 1;
            var areAllReaders = concurrentHolds.TrueForAll(other => other.Kind == LockKind.Read);
            if (concurrentHolds.Count > maxHolders && !areAllReaders)
                throw new InvalidOperationException($"{participant} allowed these concurrent holders: {string.Join(", ", concurrentHolds)}.");
        }
    }
}
