using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.Requests;

/// <summary>
/// Runs a <c>[Fenced]</c> handler without a transaction, so that each save commits separately. It's used if the context is transient, or if a test uses a
/// context that can't be fenced.
/// </summary>
internal sealed class NoTransaction(IServiceProvider services) : IFencedTransaction
{
    public bool IsJoined => false;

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

    public Task MarkOutcomeUnknownAsync(AnswerToKeep outcomeUnknown, CancellationToken cancellationToken) => Task.CompletedTask;

    public void DiscardChangesIfNothingIsSaved() { }
}
