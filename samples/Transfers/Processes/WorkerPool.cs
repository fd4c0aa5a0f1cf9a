namespace Transfers.Processes;

/// <summary>Runs the worker processes, and periodically kills and replaces a random one.</summary>
internal sealed class WorkerPool(string redis, string prefix, TimeProvider time) : IDisposable
{
    private readonly List<WorkerProcess> _workers = [];

    public int KilledCount { get; private set; }

    public async Task RunAsync(int processes, TimeSpan duration, TimeSpan killEvery)
    {
        var startedAt = time.GetTimestamp();
        for (var worker = 0; worker < processes; worker++)
            _workers.Add(WorkerProcess.Start(redis, prefix, duration));

        while (duration - time.GetElapsedTime(startedAt) > killEvery)
        {
            await Task.Delay(killEvery, time);
            var victimIndex = Random.Shared.Next(_workers.Count);
            _workers[victimIndex].Kill();
            _workers[victimIndex].Dispose();
            _workers[victimIndex] = WorkerProcess.Start(redis, prefix, duration - time.GetElapsedTime(startedAt));
            KilledCount++;
        }

        await Task.WhenAll(_workers.Select(worker => worker.WaitForExitAsync()));
    }

    public void Dispose()
    {
        foreach (var worker in _workers)
            worker.Dispose();
    }
}
