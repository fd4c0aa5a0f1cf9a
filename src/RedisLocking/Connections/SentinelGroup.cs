using System.Net;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>Queries the Sentinels of a connection string for the primary of its service.</summary>
internal sealed class SentinelGroup : IAsyncDisposable
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(1);

    // The first reply is usually correct, so a Sentinel with newer information gets only this much additional time.
    private static readonly TimeSpan SettleTimeout = TimeSpan.FromMilliseconds(50);

    private readonly Sentinel[] _sentinels;
    private readonly string _addresses;
    private readonly string _service;
    private readonly MonotonicClock _clock;

    public SentinelGroup(ClientFactory factory, Action onEvent, MonotonicClock clock)
    {
        var options = factory.Options;
        _sentinels = [.. ClientOptions.GetSentinels(options).Select(CreateSentinel)];
        _addresses = ClientOptions.FormatEndPoints(options);
        _service = options.ServiceName!;
        _clock = clock;

        Sentinel CreateSentinel(EndPoint endPoint)
        {
            var sentinelOptions = ClientOptions.ForSentinel(options, endPoint);
            return new Sentinel(factory.WithOptions(sentinelOptions), onEvent, clock);
        }
    }

    public string Service => _service;

    /// <summary>
    /// Gets the reason why the Sentinel clients couldn't be configured or authenticated, or null if one of them is connected or there is no such problem.
    /// </summary>
    public string? FailureReason
    {
        get
        {
            if (_sentinels.Any(sentinel => sentinel.IsConnected))
                return null;

            var failure = _sentinels.Select(sentinel => sentinel.FailureReason).OfType<string>().FirstOrDefault();
            return failure is null ? null : $"no Sentinel responds at {_addresses}: {failure}";
        }
    }

    /// <summary>Returns the most recent reply among the Sentinels that respond in time. Calls must not overlap.</summary>
    /// <exception cref="NoPrimaryException">No Sentinel responds, or none monitors the service.</exception>
    public async Task<SentinelReply> FindPrimaryAsync()
    {
        var queries = _sentinels.Select(sentinel => sentinel.QueryAsync(_service)).ToList();
        SentinelReply? newest = null;
        var isChanging = false;
        string? rejection = null;
        using var timerCancellation = new CancellationTokenSource();
        var timeout = Task.Delay(ReplyTimeout, _clock.Provider, timerCancellation.Token);
        while (queries.Count > 0)
        {
            var first = await Task.WhenAny([.. queries, timeout]).ConfigureAwait(false);
            if (first is not Task<SentinelReply> completed)
                break;

            queries.Remove(completed);
            try
            {
                var reply = await completed.ConfigureAwait(false);
                if (newest is null)
                    timeout = Task.Delay(SettleTimeout, _clock.Provider, timerCancellation.Token);
                isChanging |= reply.IsChanging;
                if (newest is not { } known || reply.IsNewerThan(known))
                    newest = reply;
            }
            catch (RedisServerException error)
            {
                rejection = error.Message;
            }
            catch (Exception)
            {
                // This Sentinel is unreachable, but another one might respond.
            }
        }

        await timerCancellation.CancelAsync().ConfigureAwait(false);
        foreach (var pending in queries)
            pending.IgnoreFailure();

        if (newest is not { } found)
            throw new NoPrimaryException(Explain(rejection));
        return found with { IsChanging = isChanging };
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var sentinel in _sentinels)
            await sentinel.DisposeAsync().ConfigureAwait(false);
    }

    private string Explain(string? rejection)
    {
        // The client doesn't always record that its login was rejected.
        if (rejection is null)
            return FailureReason ?? $"no Sentinel responds at {_addresses} (check that they are running, and that password or sentinelPassword is correct)";
        return rejection.Contains("No such master", StringComparison.Ordinal)
            ? $"the Sentinels at {_addresses} do not monitor the service '{_service}' (the serviceName in the connection string)"
            : $"the Sentinels at {_addresses} rejected the query for the primary: '{rejection}'";
    }
}
