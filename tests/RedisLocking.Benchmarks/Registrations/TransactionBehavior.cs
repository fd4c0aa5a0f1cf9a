using MediatR;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Implements the transaction behavior of the manual. It joins an open transaction, such as the one that holds an advisory lock.</summary>
internal sealed class TransactionBehavior<TRequest>(ShopDb db) : IPipelineBehavior<TRequest, bool>
    where TRequest : notnull
{
    public async Task<bool> Handle(TRequest request, RequestHandlerDelegate<bool> next, CancellationToken cancellationToken)
    {
        var isInTransaction = db.Database.CurrentTransaction is not null;
        await using var transaction = isInTransaction ? null : await db.Database.BeginTransactionAsync(cancellationToken);
        var response = await next(cancellationToken);
        await db.SaveChangesAsync(cancellationToken);
        if (transaction is not null)
            await transaction.CommitAsync(CancellationToken.None);
        return response;
    }
}
