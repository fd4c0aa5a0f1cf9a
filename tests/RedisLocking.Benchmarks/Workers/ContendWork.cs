using System.Diagnostics;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Runs the waiters of one process. Each acquires the same lock again immediately after releasing it.</summary>
internal sealed class ContendWork(ParticipantSet participants, ContendRequest request)
{
    // A timer can fire slightly early relative to the stopwatch.
    private static readonly TimeSpan TimerError = TimeSpan.FromMilliseconds(10);

    private readonly IWaitingParticipant[] _ofKinds = [.. request.Kinds.Select(kind => participants.Get(request.Participant, kind))];
    private readonly long _end = SharedStart.Add(request.StartAt, request.Length);

    public async Task<WorkerReply> RunAsync(CancellationToken ended)
    {
        Record[] records = [.. Enumerable.Range(0, request.Waiters).Select(_ => new Record())];
        using var work = request.Work > TimeSpan.Zero ? new DelayLine<TaskCompletionSource>(request.Work, done => done.SetResult()) : null;
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ended);
        over.CancelAfter(SharedStart.TimeUntil(_end) + TimerError);
        await SharedStart.WaitAsync(request.StartAt, ended);
        await Task.WhenAll(records.Select(record => Task.Run(() => TakeInTurnsAsync(record, work, over.Token), ended)));

        return new ContendReply(
            records.Sum(record => record.Grants),
            new LatencyHistogram(records.Select(record => record.Waits.ToSparse())).ToSparse(),
            records.Max(record => record.LongestWait),
            records.Max(record => record.LongestWriterWait),
            [.. records.SelectMany(record => record.Holds)]);
    }

    // Waits are measured from the start of the turn to its end, so a starved waiter shows up in the longest wait.
    private async Task TakeInTurnsAsync(Record record, DelayLine<TaskCompletionSource>? work, CancellationToken over)
    {
        for (var asked = request.StartAt; asked < _end; asked = Stopwatch.GetTimestamp())
        {
            var kind = Random.Shared.Next(_ofKinds.Length);
            IAsyncDisposable lease;
            try
            {
                lease = await _ofKinds[kind].AcquireAsync(request.Name, over);
            }
            catch (OperationCanceledException) when (over.IsCancellationRequested)
            {
                record.AddWait(request.Kinds[kind], _end - asked);
                return;
            }

            await using (lease)
            {
                var granted = Stopwatch.GetTimestamp();
                record.AddWait(request.Kinds[kind], Math.Min(granted, _end) - asked);
                record.Grants += granted < _end ? 1 : 0;
                if (work is null)
                    continue;

                var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                work.Add(done);
                await done.Task;
                record.Holds.Add(new RecordedHold(request.Kinds[kind], granted, Stopwatch.GetTimestamp()));
            }
        }
    }

    private sealed class Record
    {
        public long Grants { get; set; }

        public LatencyHistogram Waits { get; } = new();

        public long LongestWait { get; private set; }

        public long LongestWriterWait { get; private set; }

        public List<RecordedHold> Holds { get; } = [];

        public void AddWait(LockKind kind, long ticks)
        {
            Waits.Add(ticks);
            LongestWait = Math.Max(LongestWait, ticks);
            if (kind == LockKind.Write)
                LongestWriterWait = Math.Max(LongestWriterWait, ticks);
        }
    }
}
