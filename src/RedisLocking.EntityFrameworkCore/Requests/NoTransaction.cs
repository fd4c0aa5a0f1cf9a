using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.Requests;

/// <summary>Replaces the transaction of <c>[Fenced]</c> if the context is transient, or can't be fenced in a test. Each save then commits.</summary>
internal sealed class NoTransaction(IServiceProvider services) : IFencedTransaction
{
    public Task GuardAsync(ILockLease lease, CancellationToken cancellationToken = default)
    {
        lease.ThrowIfLost();
        return Task.CompletedTask;
    }

    public async Task KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        var responseStore = services.GetRequiredService<IAnswerStore>();
        var isStored = await responseStore.KeepAsync(answer, cancellationToken).ConfigureAwait(false);
        if (!isStored)
            throw new LockLostException(answer.Name, "A newer request with the same idempotency key has started.");
    }

    public Task CommitAsync() => Task.CompletedTask;
}
