using Microsoft.Extensions.Hosting;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>Provides a base class for checks that run before the web server and all other hosted services start.</summary>
/// <remarks>
/// Such a check only reads registrations. It must not create the application's services or options, because a hosted service might still configure them.
/// </remarks>
internal abstract class StartupCheck : IHostedLifecycleService
{
    private bool _hasPassed;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        Check();
        _hasPassed = true;
        return Task.CompletedTask;
    }

    // WebHost doesn't call StartingAsync.
    public virtual Task StartAsync(CancellationToken cancellationToken) => _hasPassed ? Task.CompletedTask : StartingAsync(cancellationToken);

    public virtual Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Throws if the application must fail to start.</summary>
    protected abstract void Check();
}
