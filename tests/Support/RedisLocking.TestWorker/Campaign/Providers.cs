namespace RedisLocking.TestWorker.Campaign;

/// <summary>The provider that the flows of a worker use now. A command replaces it.</summary>
internal sealed class Providers : IAsyncDisposable
{
    private readonly Func<ILockProvider> _open;
    private readonly EventLog _log;
    private readonly HolderWatch _watch;
    private readonly CampaignOptions _options;
    private readonly Random _seeds;
    private readonly Lock _gate = new();
    private volatile WorkerProvider _current;
    private volatile Task _replaced = Task.CompletedTask;

    public Providers(Func<ILockProvider> open, EventLog log, HolderWatch watch, CampaignOptions options)
    {
        (_open, _log, _watch, _options, _seeds) = (open, log, watch, options, new Random(options.Seed));
        _current = OpenWithSessions();
    }

    public WorkerProvider Current => _current;

    /// <summary>Completes when all replacements that were asked for are over.</summary>
    public Task Replaced => _replaced;

    /// <summary>Opens a provider that no flow uses. The caller closes it.</summary>
    public WorkerProvider OpenAnother() => new(_open());

    /// <summary>After the delay, opens the next provider and closes the current one, whatever its callers do.</summary>
    public Task ReplaceAsync(TimeSpan delay)
    {
        lock (_gate)
            return _replaced = ReplaceCoreAsync(_replaced, delay);
    }

    /// <summary>Closes a provider after the delay, and logs how long that took.</summary>
    public async Task CloseAsync(WorkerProvider provider, TimeSpan delay)
    {
        await Task.Delay(delay);
        var began = EventLog.Now;
        await provider.DisposeAsync();
        _log.Closed(began);
    }

    public async ValueTask DisposeAsync()
    {
        await _replaced;
        await _current.DisposeAsync();
    }

    private async Task ReplaceCoreAsync(Task previous, TimeSpan delay)
    {
        await Task.WhenAll(previous, Task.Delay(delay)).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var closing = _current;
        _current = OpenWithSessions();
        await CloseAsync(closing, TimeSpan.Zero);
    }

    private WorkerProvider OpenWithSessions()
    {
        var provider = OpenAnother();
        if (!_options.IsQuorum)
            provider.StartSessions(_options.Ttl, new Random(_seeds.Next()), _watch);
        return provider;
    }
}
