using Microsoft.Extensions.Logging;
using RedisLocking.Core.Threads;
using RedisLocking.Diagnostics;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Connections;

/// <summary>
/// Warns if a primary may evict keys. Each new or restored connection leads to a reading, because it may be to another server. Each server is logged
/// once for each policy. A server that refuses <c>INFO</c> gets no warning.
/// </summary>
internal sealed class EvictionCheck : IAsyncDisposable
{
    private const string InScript = "return redis.call('INFO', 'memory')";

    // For health checks, which should notice a changed setting, but may run every second.
    private static readonly TimeSpan LongestAge = TimeSpan.FromSeconds(30);

    private readonly HashSet<(string Server, string Policy)> _logged = [];
    private readonly BackgroundCheck _check;
    private readonly string _victims;
    private readonly MonotonicClock _clock;
    private readonly ILogger _logger;
    private volatile IConnectionMultiplexer? _opened;
    private volatile Reading? _last;

    /// <param name="victims">What the server would evict, and the consequence.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="logger">The logger.</param>
    public EvictionCheck(string victims, MonotonicClock clock, ILogger logger)
    {
        (_victims, _clock, _logger) = (victims, clock, logger);
        _check = new BackgroundCheck(ReadAsync);
    }

    public void OnOpened(IConnectionMultiplexer client)
    {
        _opened = client;
        _check.Request();
    }

    public void OnRestored() => _check.Request();

    /// <summary>The warning, as sentences. Null if there is none. Asks the servers again if the last reading is old.</summary>
    public async Task<string?> GetWarningAsync(CancellationToken cancellationToken)
    {
        if (_last is { } last && _clock.Now - last.At < LongestAge)
            return last.Warning;
        _check.Request();
        await _check.IdleAsync().WaitAsync(ServerQuestion.AnswerTimeout, _clock.Provider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _last?.Warning;
    }

    public ValueTask DisposeAsync() => _check.DisposeAsync();

    private async Task ReadAsync(CancellationToken closing)
    {
        if (_opened is not { } client)
            return;
        var answers = await Task.WhenAll(ClientView.Primaries(client).Select(server => ReadAsync(server, closing))).ConfigureAwait(false);
        var evicting = answers.Where(one => CanEvict(one.Info)).Select(one => (one.Server, Policy: PolicyOf(one.Info)!)).Order().ToList();
        if (answers.Length > 0)
            _last = new Reading(evicting.Count == 0 ? null : Describe(evicting), _clock.Now);

        using var critical = TimeCritical.Enter();
        if (evicting.Where(_logged.Add).ToList() is { Count: > 0 } unlogged && _logger.IsEnabled(LogLevel.Warning))
            _logger.MayEvict(Describe(unlogged));
    }

    private async Task<(string Server, string? Info)> ReadAsync(IServer server, CancellationToken closing)
    {
        // Without a timeout of our own, because the warning would be lost if the process is busy at its start.
        var (info, failure) = await ServerQuestion.AskAsync(() => server.InfoRawAsync("memory"), Timeout.InfiniteTimeSpan, _clock, closing).ConfigureAwait(false);

        // An application's client of version 3 sends INFO only with AllowAdmin, which few applications set.
        if (failure is RedisCommandException)
            info = (await ServerQuestion.AskAsync(() => server.ExecuteAsync("EVAL", InScript, 0), Timeout.InfiniteTimeSpan, _clock, closing).ConfigureAwait(false)).Answer?.ToString();
        return (EndPointText.Of(server.EndPoint), info);
    }

    // Some services have a limit but do not show it.
    private static bool CanEvict(string? info) => PolicyOf(info) is not (null or "" or "noeviction") && ServerQuestion.Field(info, "maxmemory") != "0";

    private static string? PolicyOf(string? info) => ServerQuestion.Field(info, "maxmemory_policy");

    private string Describe(List<(string Server, string Policy)> evicting) =>
        $"Redis has the maxmemory-policy {string.Join(" and ", evicting.GroupBy(one => one.Policy, one => one.Server, StringComparer.Ordinal).Select(same => $"{same.Key} at {string.Join(", ", same)}"))}. "
        + $"When its memory is full, it can evict {_victims}. Set maxmemory-policy to noeviction.";

    private sealed record Reading(string? Warning, TimeSpan At);
}
