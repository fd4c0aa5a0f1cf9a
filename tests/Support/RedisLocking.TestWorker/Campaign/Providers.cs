namespace RedisLocking.TestWorker.Campaign;

/// <summary>Manages the provider that a worker's flows currently use. A command can replace the provider.</summary>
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
        _open = open;
        _log = log;
        _watch = watch;
        _options = options;
        _seeds = new Random(options.Seed);
        _current = OpenWithSessions();
    }

    public WorkerProvider Current => _current;

    /// <summary>Gets a task that completes when all requested replacements are complete.</summary>
    public Task Replaced => _replaced;

    /// <summary>Opens a provider that no flow uses. The caller must close it.</summary>
    public WorkerProvider OpenAnother() => new(_open());

    /// <summary>After the delay, opens a new provider and closes the current one, even if it's in use.</summary>
    public Task ReplaceAsync(TimeSpan delay)
    {
        lock (_gate)
        {
            _replaced = ReplaceCoreAsync(_replaced, delay);
            return _replaced;
        }
    }

    /// <summary>Closes a provider after the delay, and logs how long that took.</summary>
    public async Task CloseAsync(WorkerProvider provider, TimeSpan delay)
    {
        await Task.Delay(delay);
        var started = EventLog.Now;
        await provider.DisposeAsync();
        _log.LogClosed(started);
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
