using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EfCoreSuites.Locks;

/// <summary>Runs work with or without an in-memory lock.</summary>
internal static class TestLocks
{
    private static readonly ILockProvider Provider = CreateProvider();

    /// <summary>Runs work under a lock with a unique name, so that no holder is ever rejected because of another one.</summary>
    public static async Task RunUnderNewLockAsync(Func<Task> work)
    {
        var mutex = Provider.Mutex(LockName.Format($"case:{Guid.NewGuid()}"));
        await using var lease = await mutex.AcquireAsync(TimeSpan.FromMinutes(1));
        await lease.RunWithFenceAsync(work);
    }

    /// <summary>Runs work in an empty async flow, which doesn't have the caller's locks.</summary>
    public static Task RunWithoutLockAsync(Func<Task> work)
    {
        using (ExecutionContext.SuppressFlow())
            return Task.Run(work);
    }

    private static ILockProvider CreateProvider()
    {
        var services = new ServiceCollection();
        services.AddLogging();
        services.AddInMemoryLocking();
        return services.BuildServiceProvider().GetRequiredService<ILockProvider>();
    }
}
