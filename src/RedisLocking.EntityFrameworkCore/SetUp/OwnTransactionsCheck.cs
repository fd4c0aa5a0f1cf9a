using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.EntityFrameworkCore.SetUp;

/// <summary>Stops the start if the context would not be fenced, because no attribute shows that the application relies on it.</summary>
internal sealed class OwnTransactionsCheck<TContext>(FencingRegistration<TContext> registration, IServiceProvider services) : IHostedService
    where TContext : DbContext
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        registration.Check(services);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
