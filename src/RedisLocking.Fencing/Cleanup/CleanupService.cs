using System.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace RedisLocking.Cleanup;

/// <summary>Runs the cleanup steps periodically. It needs no lock, because application instances that run concurrently skip each other's rows.</summary>
internal sealed partial class CleanupService(
    IEnumerable<CleanupStep> steps, IOptions<FencingCleanupOptions> options, IServiceScopeFactory scopes, ILoggerFactory logs, TimeProvider? time = null)
    : BackgroundService
{
    private readonly FencingCleanupOptions _options = options.Value;
    private readonly ILogger _log = logs.CreateLogger("RedisLocking.Fencing");

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(_options.Interval, time ?? TimeProvider.System);

        // Stop by disposing the timer instead of throwing. A host that fails to start would report a cancellation exception as a service crash.
        await using var stopping = stoppingToken.Register(timer.Dispose).ConfigureAwait(false);
        do
        {
            foreach (var step in steps.TakeWhile(_ => !stoppingToken.IsCancellationRequested))
                await RunAsync(step, stoppingToken).ConfigureAwait(false);
        }
        while (await timer.WaitForNextTickAsync(CancellationToken.None).ConfigureAwait(false));
    }

    [LoggerMessage(1, LogLevel.Debug, "Removed {Count} old fence rows or stored responses", EventName = "Removed")]
    private static partial void OldRowsRemoved(ILogger log, long count);

    [LoggerMessage(2, LogLevel.Warning, "Old fence rows or stored responses could not be removed. The next attempt is in {Interval}", EventName = "Failed")]
    private static partial void CleanupFailed(ILogger log, TimeSpan interval, Exception failure);

    private async Task RunAsync(CleanupStep step, CancellationToken stoppingToken)
    {
        try
        {
            // Suppress any TransactionScope in which the host was started, because the service would inherit it.
            using var suppressed = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
            var scope = scopes.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
            {
                var count = await step.RemoveAsync(scope.ServiceProvider, _options, stoppingToken).ConfigureAwait(false);
                OldRowsRemoved(_log, count);
            }
        }
        catch (Exception failure)
        {
            // Some drivers report a cancellation as a database error. No exception may stop the host.
            if (!stoppingToken.IsCancellationRequested)
                CleanupFailed(_log, _options.Interval, failure);
        }
    }
}
