using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using RedisLocking.Benchmarks.Workers;

namespace RedisLocking.Benchmarks.Scenarios;

/// <summary>The result of a turn of waiters on one lock.</summary>
/// <param name="PerSecond">Acquisitions.</param>
/// <param name="Waits">From call to return, or to the end of the turn.</param>
/// <param name="LongestWait">The longest of them.</param>
/// <param name="LongestWriterWait">The longest one for a write lock.</param>
/// <param name="LongestWaitOfLast">The longest one in the last process.</param>
/// <param name="Commands">What the server ran for each acquisition, inside of scripts too.</param>
/// <param name="Holds">When the lock was held. Empty without work under the lock.</param>
internal sealed record ContentionResult(
    double PerSecond, LatencyHistogram Waits, TimeSpan LongestWait, TimeSpan LongestWriterWait, TimeSpan LongestWaitOfLast, double Commands,
    IReadOnlyList<RecordedHold> Holds);

/// <summary>Turns in which waiters, spread over processes, take one lock as fast as they get it.</summary>
/// <param name="workers">The processes.</param>
/// <param name="redis">Counts the commands.</param>
/// <param name="turn">The length of a turn.</param>
internal sealed class Contention(WorkerPool workers, RedisClient redis, TimeSpan turn)
{
    private static int _sequence;

    /// <param name="participant">Whose lock is taken.</param>
    /// <param name="kinds">Each acquisition takes one of these, at random.</param>
    /// <param name="waiters">How many each process has.</param>
    /// <param name="work">How long each lease is held.</param>
    public async Task<ContentionResult> RunAsync(string participant, IReadOnlyList<LockKind> kinds, IReadOnlyList<int> waiters, TimeSpan work = default)
    {
        var before = await ServerCommands.ReadAsync(redis);
        var request = new ContendRequest($"contended:{_sequence++}", participant, kinds, Waiters: 0, work, SharedStart.Soon(), turn);
        var replies = await workers.AskAllAsync<ContendReply>(process => request with { Waiters = waiters[process] }, waiters.Count, turn);
        var commands = (await ServerCommands.ReadAsync(redis)).Since(before);

        RecordedHold[] holds = [.. replies.SelectMany(reply => reply.Holds)];
        CheckExclusion(participant, holds);
        var grants = replies.Sum(reply => reply.Grants);
        return new ContentionResult(
            grants / turn.TotalSeconds,
            new LatencyHistogram(replies.Select(reply => reply.Waits)),
            Stopwatch.GetElapsedTime(0, replies.Max(reply => reply.LongestWait)),
            Stopwatch.GetElapsedTime(0, replies.Max(reply => reply.LongestWriterWait)),
            Stopwatch.GetElapsedTime(0, replies[^1].LongestWait),
            (double)commands.All / grants,
            holds);
    }

    // Each hold began after its grant and ended before its release, so two that overlap were really held at once.
    private static void CheckExclusion(string participant, RecordedHold[] holds)
    {
        var open = new List<RecordedHold>();
        foreach (var hold in holds.OrderBy(hold => hold.From))
        {
            open.RemoveAll(earlier => earlier.Until <= hold.From);
            open.Add(hold);
            var mostAtOnce = hold.Kind == LockKind.Permit ? ParticipantSet.Permits : 1;
            if (open.Count > mostAtOnce && !open.TrueForAll(one => one.Kind == LockKind.Read))
                throw new InvalidOperationException($"{participant} granted these at once: {string.Join(", ", open)}.");
        }
    }
}
