namespace UserRegistration.Points;

/// <summary>Retries unsent grants every second. Multiple instances can send the same grant, because grants are idempotent.</summary>
public sealed class PointsSender(IServiceScopeFactory scopes, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            await using var scope = scopes.CreateAsyncScope();
            await scope.ServiceProvider.GetRequiredService<PointsDelivery>().TryDeliverUnsentAsync(stoppingToken);
        }
    }
}
