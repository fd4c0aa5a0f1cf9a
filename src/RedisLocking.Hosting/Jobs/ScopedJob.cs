using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Locks;

namespace RedisLocking.Jobs;

/// <summary>Creates the application's job in a new scope for each use.</summary>
internal sealed class ScopedJob(IServiceProvider services, Func<IServiceProvider, ICronJob> create)
{
    /// <summary>Gets a value indicating whether the job's constructor is known to need a service that isn't registered.</summary>
    public bool HasUnregisteredDependency { get; init; }

    /// <summary>Gets the fence for the job's runs, or null if they aren't fenced.</summary>
    public IWorkFence? Fence { get; init; }

    /// <summary>Creates the job without running it, so that an unregistered dependency causes a failure at startup instead of at the first run.</summary>
    /// <returns>The exception from the application's own code, if any. That code might need a migration or a server that isn't available yet.</returns>
    public async Task<Exception?> CheckAsync()
    {
        try
        {
            await UseAsync(static _ => Task.CompletedTask).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure) when (!IsContainerError(failure))
        {
            return failure;
        }
    }

    public Task RunAsync(JobRun run, CancellationToken cancellationToken)
    {
        return Fence is null ? RunInScopeAsync() : Fence.RunAsync($"Job '{run.Lease.Name}'", run.Lease, RunInScopeAsync);

        Task RunInScopeAsync() => UseAsync(job => job.RunAsync(run, cancellationToken));
    }

    // The container has no dedicated exception type for a missing service, a circular dependency or an invalid lifetime, so check the exception's
    // source. An exception without a source is also attributed to the container.
    private static bool IsContainerError(Exception failure) =>
        failure is InvalidOperationException
        && failure.Source?.StartsWith("Microsoft.Extensions.DependencyInjection", StringComparison.Ordinal) is not false;

    private async Task UseAsync(Func<ICronJob, Task> use)
    {
        var scope = services.CreateAsyncScope();
        await using (scope.ConfigureAwait(false))
            await use(create(scope.ServiceProvider)).ConfigureAwait(false);
    }
}
