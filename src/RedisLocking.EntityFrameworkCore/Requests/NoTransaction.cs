using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.Requests;

/// <summary>Stands in for the transaction of <c>[Fenced]</c> in a test whose context cannot be fenced. Each save then counts at once.</summary>
internal sealed class NoTransaction(IServiceProvider services) : IFencedTransaction
{
    public Task GuardAsync(ILockLease lease, CancellationToken cancellationToken = default)
    {
        lease.ThrowIfLost();
        return Task.CompletedTask;
    }

    public async Task KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default)
    {
        if (!await services.GetRequiredService<IAnswerStore>().KeepAsync(answer, cancellationToken).ConfigureAwait(false))
            throw new LockLostException(answer.Name, "A later request with the same key has begun.");
    }

    public Task CommitAsync() => Task.CompletedTask;
}
