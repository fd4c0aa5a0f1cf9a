using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>The connections of a client that were answered. It has one to each server, and one for messages.</summary>
internal sealed class ClientAnswers
{
    private readonly HashSet<string> _answered;
    private readonly int _asked;

    private ClientAnswers(HashSet<string> answered, int asked)
    {
        _answered = answered;
        _asked = asked;
    }

    /// <summary>No answers, because there is no connection yet.</summary>
    public static ClientAnswers None { get; } = new([], asked: 1);

    public bool AreComplete => _answered.Count == _asked;

    public bool AreNone => _answered.Count == 0;

    /// <summary>Whether a connection was answered here but not in the other result.</summary>
    public bool ReachMoreThan(ClientAnswers other) => !_answered.IsSubsetOf(other._answered);

    /// <summary>Sends a ping on each connection at the same time, and waits for the answers until the timeout or a cancellation.</summary>
    public static async Task<ClientAnswers> AskAsync(IConnectionMultiplexer client, TimeSpan patience, MonotonicClock clock, CancellationToken cancellationToken)
    {
        var asked = client.GetEndPoints()
            .Select(endPoint => (Name: EndPointText.Of(endPoint), Ping: (Func<Task>)(() => client.GetServer(endPoint).PingAsync())))
            .Append((Name: "messages", Ping: () => client.GetSubscriber().PingAsync()))
            .ToDictionary(one => one.Name, one => IsAnsweredAsync(one.Ping, patience, clock, cancellationToken), StringComparer.Ordinal);
        await Task.WhenAll(asked.Values).ConfigureAwait(false);
        return new ClientAnswers([.. asked.Where(one => one.Value.Result).Select(one => one.Key)], asked.Count);
    }

    private static async Task<bool> IsAnsweredAsync(Func<Task> ping, TimeSpan patience, MonotonicClock clock, CancellationToken cancellationToken)
    {
        Task? answer = null;
        try
        {
            answer = ping();
            await answer.WaitAsync(patience, clock.Provider, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (RedisException error) when (error is not RedisConnectionException)
        {
            // A refusal is an answer too.
            return true;
        }
        catch (RedisCommandException)
        {
            // The client itself refuses the command, and another one would too.
            return true;
        }
        catch (Exception)
        {
            _ = answer?.ContinueWith(static late => late.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
            return false;
        }
    }
}
