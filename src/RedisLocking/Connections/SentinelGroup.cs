using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>The Sentinels of a connection string, and the service that they are asked about.</summary>
internal sealed class SentinelGroup : IAsyncDisposable
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(1);

    // The first answer is usually correct. A Sentinel with newer information has little time to answer.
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

    /// <summary>Why the clients of the Sentinels could not be set up or log in. Null if one of them is connected, or if there is no such problem.</summary>
    public string? Trouble => !_sentinels.Any(sentinel => sentinel.IsConnected) && _sentinels.Select(sentinel => sentinel.Trouble).OfType<string>().FirstOrDefault() is { } trouble
        ? $"no Sentinel answers at {_names}: {trouble}"
        : null;

    /// <summary>Returns the newest answer of all Sentinels. Must be called once at a time.</summary>
    /// <exception cref="NoPrimaryException">No Sentinel answers, or none knows the service. The message says which.</exception>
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
                // This Sentinel cannot be reached, but another one may answer.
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

    private string Explain(string? refusal) =>
        refusal is null ? Trouble ?? $"no Sentinel answers at {_names}"
        : refusal.Contains("No such master", StringComparison.Ordinal) ? $"the Sentinels at {_names} know no service '{_service}', which is the serviceName of the connection string"
        : $"the Sentinels at {_names} refuse to say who the primary is: '{refusal}'";
}
