using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Runs the waiters of one process. Each acquires the same lock again immediately after releasing it.</summary>
internal sealed class ContendWork(ParticipantSet participants, ContendRequest request)
{
    // A timer can fire slightly early relative to the stopwatch.
    private static readonly TimeSpan TimerError = TimeSpan.FromMilliseconds(10);

    private readonly IWaitingParticipant[] _participantsByKind = [.. request.Kinds.Select(kind => participants.Get(request.Participant, kind))];
    private readonly long _end = SharedStart.Add(request.StartAt, request.Length);

    public async Task<WorkerReply> RunAsync(CancellationToken cancellationToken)
    {
        WaiterStatistics[] waiterStatistics = [.. Enumerable.Range(0, request.Waiters).Select(_ => new WaiterStatistics())];

        // Simulates the work under the lock by completing each added task after the requested time.
        using var work = request.Work > TimeSpan.Zero ? new DelayLine<TaskCompletionSource>(request.Work, done => done.SetResult()) : null;
        using var turnOver = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        turnOver.CancelAfter(SharedStart.TimeUntil(_end) + TimerError);
        await SharedStart.WaitAsync(request.StartAt, cancellationToken);
        await Task.WhenAll(
            waiterStatistics.Select(statistics => Task.Run(() => RunWaiterAsync(statistics, work, turnOver.Token), cancellationToken)));

        return new ContendReply(
            waiterStatistics.Sum(statistics => statistics.Acquisitions),
            new LatencyHistogram(waiterStatistics.Select(statistics => statistics.Waits.ToSparse())).ToSparse(),
            waiterStatistics.Max(statistics => statistics.MaxWait),
            waiterStatistics.Max(statistics => statistics.MaxWriterWait),
            [.. waiterStatistics.SelectMany(statistics => statistics.Holds)]);
    }

    // Waits are measured from the start of the turn to its end, so a starved waiter shows up in the longest wait.
    private async Task RunWaiterAsync(WaiterStatistics statistics, DelayLine<TaskCompletionSource>? work, CancellationToken turnOver)
    {
        for (var requestedAt = request.StartAt; requestedAt < _end; requestedAt = Stopwatch.GetTimestamp())
        {
            var kindIndex = Random.Shared.Next(_participantsByKind.Length);
            IAsyncDisposable lease;
            try
            {
                lease = await _participantsByKind[kindIndex].AcquireAsync(request.Name, turnOver);
            }
            catch (OperationCanceledException) when (turnOver.IsCancellationRequested)
            {
                statistics.AddWait(request.Kinds[kindIndex], _end - requestedAt);
                return;
            }

            await using (lease)
            {
                var acquiredAt = Stopwatch.GetTimestamp();
                statistics.AddWait(request.Kinds[kindIndex], Math.Min(acquiredAt, _end) - requestedAt);
                if (acquiredAt < _end)
                    statistics.Acquisitions++;
                if (work is null)
                    continue;

                var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                work.Add(done);
                await done.Task;
                statistics.Holds.Add(new RecordedHold(request.Kinds[kindIndex], acquiredAt, Stopwatch.GetTimestamp()));
            }
        }
    }

    private sealed class WaiterStatistics
    {
        public long Acquisitions { get; set; }

        public LatencyHistogram Waits { get; } = new();

        public long MaxWait { get; private set; }

        public long MaxWriterWait { get; private set; }

        public List<RecordedHold> Holds { get; } = [];

        public void AddWait(LockKind kind, long ticks)
        {
            Waits.Add(ticks);
            MaxWait = Math.Max(MaxWait, ticks);
            if (kind == LockKind.Write)
                MaxWriterWait = Math.Max(MaxWriterWait, ticks);
        }
    }
}
