using System.Net;
using StackExchange.Redis;

namespace RedisLocking.Scripting;

/// <summary>
/// Combines concurrent requests to one server into a shared call. Each server runs one round at a time, which serves requests that were queued before
/// it started. A reply is therefore always newer than its request.
/// </summary>
/// <param name="mostRequests">The maximum number of requests in a round.</param>
/// <param name="send">Sends a round, and returns one task per request, in the same order. Every task must complete by a deadline.</param>
internal sealed class Rounds<TRequest, TAnswer>(int mostRequests, Func<IServer, List<TRequest>, IEnumerable<Task<TAnswer>>> send)
{
    private readonly Lock _gate = new();

    // A server has an entry while its rounds are running. A client that replaces a stuck client has separate rounds.
    private readonly Dictionary<(IConnectionMultiplexer, EndPoint), Queue<Pending>> _queues = [];

    public Task<TAnswer> JoinAsync(IServer server, TRequest request)
    {
        var pending = new Pending(request);
        lock (_gate)
        {
            if (_queues.TryGetValue(KeyOf(server), out var queue))
            {
                queue.Enqueue(pending);
                return pending.Task;
            }

            _queues[KeyOf(server)] = [];
        }

        _ = RunAsync(server, [pending]);
        return pending.Task;
    }

    private async Task RunAsync(IServer server, List<Pending> round)
    {
        for (; round.Count > 0; round = TakeNext(server))
        {
            var answers = Send(server, round);
            await ((Task)Task.WhenAll(answers)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var (pending, answer) in round.Zip(answers))
                pending.SetFromTask(answer);
        }
    }

    private Task<TAnswer>[] Send(IServer server, List<Pending> round)
    {
        try
        {
            return [.. send(server, round.ConvertAll(pending => pending.Request))];
        }
        catch (Exception error)
        {
            // The client can throw synchronously, for example if it's closed.
            return [.. Enumerable.Repeat(Task.FromException<TAnswer>(error), round.Count)];
        }
    }

    private List<Pending> TakeNext(IServer server)
    {
        List<Pending> round = [];
        lock (_gate)
        {
            var queue = _queues[KeyOf(server)];
            while (round.Count < mostRequests && queue.TryDequeue(out var pending))
                round.Add(pending);
            if (round.Count == 0)
                _queues.Remove(KeyOf(server));
        }

        return round;
    }

    private static (IConnectionMultiplexer, EndPoint) KeyOf(IServer server) => (server.Multiplexer, server.EndPoint);

    private sealed class Pending(TRequest request) : TaskCompletionSource<TAnswer>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public TRequest Request => request;
    }
}
