using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Makes the client rediscover which server is the primary or owns a slot. Otherwise, the client does so only once a minute and when a connection
/// fails. The latter is too early during a failover, because no other server has been promoted yet.
/// </summary>
internal sealed class PrimarySearch(MonotonicClock clock)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private bool _isSearching;
    private TimeSpan _notBefore;

    /// <summary>
    /// Starts a search, unless one is running or started very recently, or the client is disconnected. Without Sentinels, this method is called for every
    /// call that finds no primary.
    /// </summary>
    public void Start(IConnectionMultiplexer multiplexer)
    {
        var wasSearching = Interlocked.Exchange(ref _isSearching, true);
        if (!wasSearching)
            _ = SearchAsync(multiplexer);
    }

    private async Task SearchAsync(IConnectionMultiplexer multiplexer)
    {
        try
        {
            var now = clock.Now;
            if (now < _notBefore || !multiplexer.IsConnected)
                return;
            _notBefore = now + Interval;
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            await multiplexer.ConfigureAsync().ConfigureAwait(false);
        }
        catch (Exception)
        {
            // No server responded. The next failed call starts another search.
        }
        finally
        {
            Volatile.Write(ref _isSearching, false);
        }
    }
}
