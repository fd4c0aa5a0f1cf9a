using System.Collections.Concurrent;
using Medallion.Threading;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;
using RedisLocking.TestWorker.Migration;

namespace RedisLocking.Migration.Tests;

/// <summary>Replaces processes one at a time under load: from the old library to both libraries, then to RedisLocking, and back.</summary>
[Tier.System]
public sealed class RollingDeploymentTests : IAsyncDisposable
{
    private const int InstanceCount = 6;

    private readonly ConcurrentBag<WorkerProcess> _started = [];

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _started)
            await instance.DisposeAsync();
    }

    [Fact]
    [Tier.Campaign]
    public async Task Rolling_migration_causes_no_second_holder_deadlock_or_leaked_lock()
    {
        await using var redis = await RedisServer.StartAsync();
        var instances = await Task.WhenAll(Enumerable.Range(0, InstanceCount).Select(_ => StartAsync(redis, Deployment.Old)));

        foreach (var next in new[] { Deployment.Both, Deployment.New, Deployment.Both, Deployment.Old })
        {
            for (var index = 0; index < InstanceCount; index++)
            {
                await StopAsync(instances[index]);
                instances[index] = await StartAsync(redis, next);
                var results = await Task.WhenAll(instances.Select(TryRunRoundsAsync));
                results.ShouldAllBe(succeeded => succeeded);
            }
        }

        await Task.WhenAll(instances.Select(StopAsync));
        await AssertNothingIsLockedAsync(redis);
    }

    // Verifies that the previous test can detect a second holder.
    [Fact]
    public async Task Skipping_the_TogetherWith_deployment_allows_two_holders()
    {
        await using var redis = await RedisServer.StartAsync();
        var old = await StartAsync(redis, Deployment.Old);
        var next = await StartAsync(redis, Deployment.New);

        await Eventually.BecomesTrueAsync(async () => !await TryRunRoundsAsync(old) || !await TryRunRoundsAsync(next), "an instance found a second holder");
    }

    private async Task<WorkerProcess> StartAsync(RedisServer redis, Deployment deployment)
    {
        var instance = await WorkerProcess.StartAsync(redis, "migrate", deployment.ToString());
        _started.Add(instance);
        return instance;
    }

    /// <summary>Waits until the process has completed more rounds of locking. Returns false if it has failed.</summary>
    private static async Task<bool> TryRunRoundsAsync(WorkerProcess instance)
    {
        try
        {
            await instance.SendAsync("work");
        }
        catch (IOException)
        {
            return false; // The process has exited.
        }

        return await instance.NextLineOrEndAsync() == "worked";
    }

    private static async Task StopAsync(WorkerProcess instance)
    {
        await instance.SendAsync("end");
        (await instance.NextLineAsync()).ShouldBe("ended");
    }

    private static async Task AssertNothingIsLockedAsync(RedisServer redis)
    {
        await using var old = await MigratingInstance.StartAsync(redis.ConnectionString, Deployment.Old);
        (await old.Administration.ListAsync()).Locks.ShouldBeEmpty();
        await using var allLocks = await old.Locks.TryAcquireAllLocksAsync(["a", "b", "c"]);
        allLocks.ShouldNotBeNull();
    }
}
