using System.Diagnostics;
using System.Threading.Channels;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Optimistic;

namespace RedisLocking.Benchmarks.Workers;

/// <summary>Watches one key, and records when each change arrives.</summary>
internal sealed class WatchWork
{
    private readonly Channel<long> _arrivals = Channel.CreateUnbounded<long>();

    /// <summary>Gets a task that completes when the watch has stopped and closed its client.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    public WorkerReply Start(RedisClient redis, WatchStoreRequest request, CancellationToken cancellationToken)
    {
        Completion = WatchAsync();
        return new DoneReply();

        async Task WatchAsync()
        {
            await using var store = redis.OpenStore(request.KeyPrefix);
            await RecordAsync(store.WatchAsync<int>(KeyRange.Key(request.Key), request.After, cancellationToken).Select(_ => Stopwatch.GetTimestamp()));
        }
    }

    public async Task<WorkerReply> StartAsync(WatchEtcdRequest request, CancellationToken cancellationToken)
    {
        Completion = WatchAsync();
        // The first message confirms the watch.
        await NextAsync(cancellationToken);
        return new DoneReply();

        async Task WatchAsync()
        {
            using var etcd = new EtcdClient(request.Address);
            await RecordAsync(etcd.WatchAsync(request.Key, cancellationToken));
        }
    }

    public async Task<WorkerReply> NextAsync(CancellationToken cancellationToken) => new ChangeReply(await _arrivals.Reader.ReadAsync(cancellationToken));

    private async Task RecordAsync(IAsyncEnumerable<long> times)
    {
        try
        {
            await foreach (var time in times)
                _arrivals.Writer.TryWrite(time);
        }
        catch (Exception failure)
        {
            _arrivals.Writer.Complete(failure);
        }
    }
}
