using System.Globalization;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Hosting.Tests.Jobs;

/// <summary>Runs 200 occurrences in three processes whose clocks differ by up to 2 minutes, while lock holders are killed and paused.</summary>
[Tier.System]
public sealed class ThreeServersTests
{
    private const int OccurrenceCount = 200;

    private readonly Lock _gate = new();

    // The faults by occurrence number. The process that runs 90 is killed, and the one that takes over is paused.
    private readonly List<(long Number, Fault Fault)> _pendingFaults =
        [(20, Fault.Kill), (50, Fault.Pause), (90, Fault.Kill), (90, Fault.Pause), (150, Fault.Pause), (180, Fault.Kill)];
    private readonly List<long> _runs = [];

    private enum Fault
    {
        None,
        Kill,
        Pause,
    }

    /// <param name="scheduler">The source of the runs: a cron job, or a loop that uses the clock of the process.</param>
    /// <param name="due">The number of occurrences that are initially due according to the Redis clock, which is the slowest.</param>
    [Theory]
    [InlineData("cron", 195)]
    [InlineData("own", 140)]
    public async Task Each_occurrence_completes_exactly_once_while_processes_are_killed_and_paused(string scheduler, int due)
    {
        await using var redis = await RedisServer.StartAsync();
        using var completions = new RecordedCompletions();
        using var end = new CancellationTokenSource();
        var first = DateTimeOffset.UtcNow.ToUnixTimeSeconds() - due;

        // Record the preceding second as complete, so that the workers start at the first occurrence and catch up.
        await redis.CliAsync("HMSET", "locks:{report}:job", "started", Format(first - 1), "completed", Format(first - 1));
        await completions.WatchAsync(redis);

        Task<WorkerProcess> StartWorkerAsync(int clockOffsetMinutes) =>
            WorkerProcess.StartAsync(redis, "job", scheduler, Format(clockOffsetMinutes * 60_000), Format(first));

        Task[] servers = [.. Enumerable.Range(0, 3).Select(clockOffsetMinutes => ServeAsync(() => StartWorkerAsync(clockOffsetMinutes), first, end.Token))];
        try
        {
            await Eventually.BecomesTrueAsync(() => completions.Occurrences.Contains(first + OccurrenceCount - 1) || servers.Any(server => server.IsFaulted),
                "the last occurrence is complete", TimeSpan.FromMinutes(3));
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(servers);
        }

        var completedNumbers = completions.Occurrences.Select(occurrence => (int)(occurrence - first));
        completedNumbers.Where(number => number < OccurrenceCount).ShouldBe(Enumerable.Range(0, OccurrenceCount));
        _pendingFaults.ShouldBeEmpty();

        // Occurrence 90 is interrupted twice, so it must have started at least three times.
        _runs.Count(number => number == 90).ShouldBeGreaterThanOrEqualTo(3);
    }

    private static string Format(long number) => number.ToString(CultureInfo.InvariantCulture);

    // Starts the process again after each kill.
    private async Task ServeAsync(Func<Task<WorkerProcess>> start, long first, CancellationToken end)
    {
        try
        {
            while (true)
            {
                await using var worker = await start();
                await RespondUntilKilledAsync(worker, first, end);
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The test is over.
        }
    }

    private async Task RespondUntilKilledAsync(WorkerProcess worker, long first, CancellationToken end)
    {
        try
        {
            while (true)
            {
                // For each run, the worker prints "running" and the occurrence as a Unix time, and then waits for a reply.
                var line = await worker.NextLineAsync().WaitAsync(end);
                var number = long.Parse(line["running ".Length..], CultureInfo.InvariantCulture) - first;
                var (fault, runs) = RecordRunAndTakeFault(number);
                if (fault == Fault.Kill)
                    return;
                if (fault == Fault.Pause)
                {
                    worker.Pause();
                    await Eventually.BecomesTrueAsync(() => GetRunCount() > runs, "another server has taken over", TimeSpan.FromMinutes(2));
                    worker.Resume();
                }

                await worker.SendAsync("continue");
            }
        }
        finally
        {
            await worker.KillAsync();
        }
    }

    private (Fault Fault, int Runs) RecordRunAndTakeFault(long number)
    {
        lock (_gate)
        {
            _runs.Add(number);

            // If no fault is planned, Find returns the default tuple, whose fault is None.
            var planned = _pendingFaults.Find(fault => fault.Number == number);
            _pendingFaults.Remove(planned);
            return (planned.Fault, _runs.Count);
        }
    }

    private int GetRunCount()
    {
        lock (_gate)
            return _runs.Count;
    }
}
