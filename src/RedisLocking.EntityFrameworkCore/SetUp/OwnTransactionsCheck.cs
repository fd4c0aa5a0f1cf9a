using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Stops the start if the context would not be fenced, because no attribute shows that the application relies on it.</summary>
internal sealed class OwnTransactionsCheck<TContext>(FencingRegistration<TContext> registration, IServiceProvider services) : IHostedService
    where TContext : DbContext
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        registration.Check(services);
        if (!registration.IsInTest(services) && services.GetService<ILoggerFactory>() is { } loggers)
            OtherConnections.Report(loggers, typeof(TContext));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
