using Microsoft.Extensions.Hosting;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Runs the <see cref="StartupChecks"/> for each context that has <c>AddFence</c>.</summary>
internal sealed class StartupCheckService(StartupChecks checks) : IHostedLifecycleService, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _tableCheck = Task.CompletedTask;

    // Runs before the web server and the workers start, and therefore possibly before the database is migrated. It sends no SQL.
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        checks.ValidateContextsEarly();
        return Task.CompletedTask;
    }

    // Creates the contexts, which the previous hosted services have configured by now.
    public Task StartAsync(CancellationToken cancellationToken)
    {
        checks.CheckContexts();
        return Task.CompletedTask;
    }

    // Other hosted services have applied their migrations by now. The query runs in the background, so a slow database doesn't delay startup.
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        var stopping = _stopping.Token;
        using (ExecutionContext.SuppressFlow())
            _tableCheck = Task.Run(() => checks.CheckTablesAsync(stopping), CancellationToken.None);
        return Task.CompletedTask;
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        // A test host can stop its services again after it has disposed them.
        if (_tableCheck.IsCompleted || _stopping.IsCancellationRequested)
            return;

        await _stopping.CancelAsync().ConfigureAwait(false);
        await _tableCheck.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        if (!_stopping.IsCancellationRequested)
            _stopping.Cancel();
        _stopping.Dispose();
    }
}
