using Microsoft.Extensions.Hosting;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.Lifetimes;

/// <summary>
/// Provides a base class for background services that run from <c>ApplicationStarted</c> to <c>ApplicationStopping</c>. An ordinary background
/// service would start before a database migration that is registered later, and stop only after the web server has drained its requests.
/// </summary>
/// <param name="application">The application lifetime, or null if the service runs without a host.</param>
/// <param name="waitsForStart">Whether to wait for <c>ApplicationStarted</c>.</param>
/// <param name="time">The clock.</param>
internal abstract class ApplicationService(IHostApplicationLifetime? application, bool waitsForStart, TimeProvider time)
    : BackgroundService, IHostedLifecycleService
{
    /// <summary>The time after which a warning is logged, because startup might be waiting for this service or might never complete.</summary>
    private static readonly TimeSpan SlowStartupThreshold = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ITimer? _slowStartupTimer;
    private Task<string?> _storeError = Task.FromResult<string?>(null);

    protected TimeProvider Time => time;

    public Task StartingAsync(CancellationToken cancellationToken) => BuildTime.IsGeneratingDocument ? Task.CompletedTask : CheckEarlyAsync();

    public sealed override async Task StartAsync(CancellationToken cancellationToken)
    {
        // A build must not run jobs or become the leader, even if it can reach Redis.
        if (BuildTime.IsGeneratingDocument)
            return;

        await CheckAsync().ConfigureAwait(false);

        // This is awaited only after all services have started, so that an unavailable store delays startup once, and not once for each job.
        _storeError = FindStoreErrorAsync(cancellationToken);
        if (application is not null && waitsForStart)
        {
            _slowStartupTimer = time.CreateTimer(_ => LogSlowStartup(SlowStartupThreshold), state: null, SlowStartupThreshold, Timeout.InfiniteTimeSpan);
            application.ApplicationStarted.UnsafeRegister(_ => OnStarted(), state: null);
        }
        else
        {
            OnStarted();
        }

        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        if (await _storeError.ConfigureAwait(false) is { } error)
            throw new InvalidOperationException(error);
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Dispose()
    {
        _slowStartupTimer?.Dispose();
        base.Dispose();
    }

    /// <summary>Runs the checks that only read registrations, before any hosted service starts. <c>WebHost</c> skips this step.</summary>
    protected abstract Task CheckEarlyAsync();

    /// <summary>Validates the configuration, and throws if the application must fail to start.</summary>
    protected abstract Task CheckAsync();

    /// <summary>Returns an error message if the application must fail to start because of what the store contains, or else null.</summary>
    protected virtual Task<string?> FindStoreErrorAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

    protected abstract Task RunAsync(CancellationToken stoppingToken);

    protected abstract void LogSlowStartup(TimeSpan waited);

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);

        // Cancel asynchronously, so that the cleanup of the application's work doesn't delay the event's other callbacks.
        var applicationStopping = application?.ApplicationStopping ?? CancellationToken.None;
        var registration = applicationStopping.UnsafeRegister(_ => _ = stopping.CancelAsync(), state: null);
        await using (registration.ConfigureAwait(false))
        {
            await _started.Task.WaitAsync(stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _slowStartupTimer?.Dispose();
            try
            {
                if (!stopping.IsCancellationRequested)
                    await RunAsync(stopping.Token).ConfigureAwait(false);
            }
            catch (ObjectDisposedException) when (application is { ApplicationStarted.IsCancellationRequested: false })
            {
                // Startup failed, and the host disposed the provider without stopping its services.
            }
        }
    }

    private void OnStarted()
    {
        _slowStartupTimer?.Dispose();
        _started.TrySetResult();
    }
}
