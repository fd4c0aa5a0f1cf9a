namespace RedisLocking.Benchmarks.Workers;

/// <summary>Manages a group of connected worker processes.</summary>
internal sealed class WorkerPool : IAsyncDisposable
{
    private readonly WorkerProcess[] _workers;

    private WorkerPool(WorkerProcess[] workers) => _workers = workers;

    public bool IsDisposed { get; private set; }

    public WorkerProcess this[int index] => _workers[index];

    public static async Task<WorkerPool> StartAsync(int processes, ConnectRequest connect, CancellationToken stop)
    {
        var pool = new WorkerPool([.. Enumerable.Range(0, processes).Select(_ => WorkerProcess.Start(stop))]);
        try
        {
            await pool.SendToAllAsync<DoneReply>(_ => connect);
            return pool;
        }
        catch
        {
            await pool.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sends a request to each of the first <paramref name="processes"/> workers, or to all by default, and returns their replies.</summary>
    public Task<TReply[]> SendToAllAsync<TReply>(Func<int, WorkerRequest> request, int? processes = null, TimeSpan expectedDuration = default)
        where TReply : WorkerReply =>
        Task.WhenAll(_workers.Take(processes ?? _workers.Length).Select((worker, index) => worker.SendAsync<TReply>(request(index), expectedDuration)));

    public async ValueTask DisposeAsync()
    {
        IsDisposed = true;
        await Task.WhenAll(_workers.Select(worker => worker.DisposeAsync().AsTask()));
    }
}
