using System.Net;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Combines concurrent requests to one server into a shared call, which is called a round. Only one round runs per server at a time, and it includes
/// only requests that were queued before it started. A reply therefore never reflects the state of the server before the request was made.
/// </summary>
/// <param name="maxRequests">The maximum number of requests in a round.</param>
/// <param name="send">Sends a round, and returns one task per request, in the same order. Every task must complete by a deadline.</param>
internal sealed class RequestCoalescer<TRequest, TReply>(int maxRequests, Func<IServer, List<TRequest>, IEnumerable<Task<TReply>>> send)
{
    private readonly Lock _gate = new();

    // A server has an entry while its rounds are running. The key includes the client, so that a new client doesn't wait for a round of the
    // unresponsive client that it has replaced.
    private readonly Dictionary<(IConnectionMultiplexer, EndPoint), Queue<PendingRequest>> _queues = [];

    /// <summary>Adds a request to the server's next round, and returns its reply. If no round is running, one starts immediately.</summary>
    public Task<TReply> JoinAsync(IServer server, TRequest request)
    {
        var pending = new PendingRequest(request);
        lock (_gate)
        {
            if (_queues.TryGetValue(GetKey(server), out var queue))
            {
                queue.Enqueue(pending);
                return pending.Task;
            }

            _queues[GetKey(server)] = [];
        }

        _ = RunRoundsAsync(server, [pending]);
        return pending.Task;
    }

    private async Task RunRoundsAsync(IServer server, List<PendingRequest> round)
    {
        while (round.Count > 0)
        {
            var replies = Send(server, round);
            await ((Task)Task.WhenAll(replies)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var (pending, reply) in round.Zip(replies))
                pending.SetFromTask(reply);
            round = TakeNextRound(server);
        }
    }

    private Task<TReply>[] Send(IServer server, List<PendingRequest> round)
    {
        try
        {
            return [.. send(server, round.ConvertAll(pending => pending.Request))];
        }
        catch (Exception error)
        {
            // The client can throw synchronously, for example if it's closed.
            return [.. Enumerable.Repeat(Task.FromException<TReply>(error), round.Count)];
        }
    }

    private List<PendingRequest> TakeNextRound(IServer server)
    {
        List<PendingRequest> round = [];
        lock (_gate)
        {
            var queue = _queues[GetKey(server)];
            while (round.Count < maxRequests && queue.TryDequeue(out var pending))
                round.Add(pending);
            if (round.Count == 0)
                _queues.Remove(GetKey(server));
        }

        return round;
    }

    private static (IConnectionMultiplexer, EndPoint) GetKey(IServer server) => (server.Multiplexer, server.EndPoint);

    private sealed class PendingRequest(TRequest request) : TaskCompletionSource<TReply>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public TRequest Request => request;
    }
}
