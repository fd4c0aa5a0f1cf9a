using System.Collections.Concurrent;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace RedisLocking.TestWorker.Replies;

/// <summary>Records the library-managed clients of a provider or a store. The main client connects first, and the spare client second.</summary>
internal sealed class ClientRecorder : DefaultOptionsProvider
{
    private readonly ConcurrentQueue<ConnectionMultiplexer> _clients = new();

    public Task ConfigureAsync(ConfigurationOptions options, CancellationToken cancellationToken)
    {
        options.Defaults = this;
        return Task.CompletedTask;
    }

    public override Task AfterConnectAsync(ConnectionMultiplexer multiplexer, Action<string> log)
    {
        _clients.Enqueue(multiplexer);
        return Task.CompletedTask;
    }

    public void WaitUntilConnected(int count) => SpinWait.SpinUntil(() => _clients.Count >= count);

    /// <summary>Waits until a client has read the replies to all of its calls, including the calls that those replies cause.</summary>
    public void WaitForReplies(int index)
    {
        // Replies arrive in order, so none is pending if a ping was the only call during its round trip.
        var client = _clients.ElementAt(index);
        long callsBefore;
        do
        {
            callsBefore = client.OperationCount;
            client.GetDatabase().Ping();
        }
        while (client.OperationCount > callsBefore + 1);
    }
}
