using Microsoft.Extensions.Hosting;

namespace RedisLocking.Lifetimes;

/// <summary>
/// A background service that runs from <c>ApplicationStarted</c> to <c>ApplicationStopping</c>. A plain one knows only its turn among the
/// hosted services: it would start before a migration that is registered later, and stop after the web server has waited for its requests.
/// </summary>
/// <param name="application">The events of the application. Null if the service runs without a host.</param>
/// <param name="waitsForStart">Whether to wait for <c>ApplicationStarted</c>.</param>
/// <param name="time">The clock.</param>
internal abstract class ApplicationService(IHostApplicationLifetime? application, bool waitsForStart, TimeProvider time) : BackgroundService
{
    /// <summary>After this time the start may be waiting for this very service, or may never end.</summary>
    private static readonly TimeSpan LongStart = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ITimer? _reminder;

    protected TimeProvider Time => time;

    public sealed override async Task StartAsync(CancellationToken cancellationToken)
    {
        await CheckAsync().ConfigureAwait(false);
        if (application is not null && waitsForStart)
        {
            _reminder = time.CreateTimer(_ => WarnOfLongStart(LongStart), state: null, LongStart, Timeout.InfiniteTimeSpan);
            application.ApplicationStarted.UnsafeRegister(_ => OnStarted(), state: null);
        }
        else
        {
            OnStarted();
        }

        await base.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    public override void Dispose()
    {
        _reminder?.Dispose();
        base.Dispose();
    }

    /// <summary>Throws if a mistake must stop the start of the application.</summary>
    protected abstract Task CheckAsync();

    protected abstract Task RunAsync(CancellationToken stoppingToken);

    protected abstract void WarnOfLongStart(TimeSpan waited);

    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken);

        // Asynchronously, because the cleanup of the application's work must not hold up the other listeners of the event.
        var listening = (application?.ApplicationStopping ?? default).UnsafeRegister(_ => _ = stopping.CancelAsync(), state: null);
        await using (listening.ConfigureAwait(false))
        {
            await _started.Task.WaitAsync(stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _reminder?.Dispose();
            try
            {
                if (!stopping.IsCancellationRequested)
                    await RunAsync(stopping.Token).ConfigureAwait(false);
            }
            catch (ObjectDisposedException) when (application is { ApplicationStarted.IsCancellationRequested: false })
            {
                // The start has failed, and the host disposes the provider without stopping its services.
            }
        }
    }

    private void OnStarted()
    {
        _reminder?.Dispose();
        _started.TrySetResult();
    }
}
