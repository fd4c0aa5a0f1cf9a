using Microsoft.Extensions.Hosting;

namespace RedisLocking.Mongo;

/// <summary>Creates the collections before any other hosted service starts, so that they exist before the first request or job.</summary>
internal sealed class CollectionSetUp(MongoFence fence, MongoAnswerStore responseStore) : IHostedLifecycleService
{
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        await fence.EnsureCollectionsAsync(cancellationToken).ConfigureAwait(false);
        await responseStore.EnsureCollectionsAsync(cancellationToken).ConfigureAwait(false);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
