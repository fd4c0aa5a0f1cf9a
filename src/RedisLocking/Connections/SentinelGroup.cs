using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Queries the Sentinels of a connection string for the primary of its service.</summary>
internal sealed class SentinelGroup : IAsyncDisposable
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    // The first reply is usually correct, so a Sentinel with newer information gets only this much additional time.
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromMilliseconds(50);

    private readonly Sentinel[] _sentinels;
    private readonly string _names;
    private readonly string _service;
    private readonly MonotonicClock _clock;

    public SentinelGroup(ClientFactory factory, Action onEvent, MonotonicClock clock)
    {
        var options = factory.Options;
        var endPoints = ConnectionText.Sentinels(options).ToList();
        _sentinels = [.. endPoints.Select(endPoint => new Sentinel(factory.For(ConnectionText.OfSentinel(options, endPoint)), onEvent, clock))];
        _names = string.Join(", ", endPoints.Select(EndPointText.Of));
        _service = options.ServiceName!;
        _clock = clock;
    }

    public string Service => _service;

    /// <summary>
    /// Gets the reason why the Sentinel clients couldn't be configured or authenticated, or null if one of them is connected or there is no such problem.
    /// </summary>
    public string? Trouble
    {
        get
        {
            if (_sentinels.Any(sentinel => sentinel.IsConnected))
                return null;

            var failure = _sentinels.Select(sentinel => sentinel.Trouble).OfType<string>().FirstOrDefault();
            return failure is null ? null : $"no Sentinel responds at {_names}: {failure}";
        }
    }

    /// <summary>Returns the most recent reply among the Sentinels that respond in time. Calls must not overlap.</summary>
    /// <exception cref="NoPrimaryException">No Sentinel responds, or none monitors the service.</exception>
    public async Task<SentinelAnswer> FindPrimaryAsync()
    {
        var asking = _sentinels.Select(sentinel => sentinel.AskAsync(_service)).ToList();
        SentinelAnswer? best = null;
        var changing = false;
        string? refusal = null;
        using var over = new CancellationTokenSource();
        var patience = Task.Delay(AnswerTimeout, _clock.Provider, over.Token);
        while (asking.Count > 0 && await Task.WhenAny([.. asking, patience]).ConfigureAwait(false) is Task<SentinelAnswer> answered)
        {
            asking.Remove(answered);
            try
            {
                var answer = await answered.ConfigureAwait(false);
                if (best is null)
                    patience = Task.Delay(SettleTimeout, _clock.Provider, over.Token);
                changing |= answer.Changing;
                if (best is not { } known || answer.KnowsMoreThan(known))
                    best = answer;
            }
            catch (RedisServerException error)
            {
                refusal = error.Message;
            }
            catch (Exception)
            {
                // This Sentinel is unreachable, but another one might respond.
            }
        }

        await over.CancelAsync().ConfigureAwait(false);
        foreach (var late in asking)
            late.IgnoreFailure();
        return best is { } found ? found with { Changing = changing } : throw new NoPrimaryException(Explain(refusal));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var sentinel in _sentinels)
            await sentinel.DisposeAsync().ConfigureAwait(false);
    }

    private string Explain(string? refusal)
    {
        if (refusal is null)
            return Trouble ?? $"no Sentinel responds at {_names}";
        return refusal.Contains("No such master", StringComparison.Ordinal)
            ? $"the Sentinels at {_names} monitor no service '{_service}', which is the serviceName of the connection string"
            : $"the Sentinels at {_names} rejected the query for the primary: '{refusal}'";
    }
}
