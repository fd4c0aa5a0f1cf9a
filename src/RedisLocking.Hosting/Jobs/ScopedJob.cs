using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Jobs;

/// <summary>Creates the application's job in a new scope for each use.</summary>
internal sealed class ScopedJob(IServiceProvider services, Func<IServiceProvider, ICronJob> create)
{
    /// <summary>Creates the job without running it, so that a missing service stops the start and not the night's run.</summary>
    public Task CheckAsync() => UseAsync(static _ => Task.CompletedTask);

    public Task RunAsync(JobRun run, CancellationToken cancellationToken) => UseAsync(job => job.RunAsync(run, cancellationToken));

    private async Task UseAsync(Func<ICronJob, Task> use)
    {
        var scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
            await use(create(scope.ServiceProvider)).ConfigureAwait(false);
    }
}
