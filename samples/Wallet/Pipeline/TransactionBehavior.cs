using System.Data.Common;
using MediatR;
using Microsoft.EntityFrameworkCore;

namespace Wallet.Pipeline;

#region wallet-behavior
public sealed class TransactionBehavior<TRequest, TResponse>(WalletDb db) : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
    {
        if (db.Database.CurrentTransaction is not null)
            return await RunAndSaveAsync(next, cancellationToken);   // The sender commits.

        return await db.Database.CreateExecutionStrategy().ExecuteAsync(ct => RunInTransactionAsync(next, ct), cancellationToken);
    }

    private async Task<TResponse> RunInTransactionAsync(RequestHandlerDelegate<TResponse> next, CancellationToken ct)
    {
        db.ChangeTracker.Clear();   // Discards the changes of a failed attempt.
        await using var transaction = await db.Database.BeginTransactionAsync(ct);
        var response = await RunAndSaveAsync(next, ct);
        try
        {
            await transaction.CommitAsync(CancellationToken.None);
        }
        catch (DbException exception)
        {
            // The commit might have succeeded. The strategy doesn't retry this exception type.
            throw new InvalidOperationException("The outcome of the commit is unknown.", exception);
        }

        return response;
    }

    private async Task<TResponse> RunAndSaveAsync(RequestHandlerDelegate<TResponse> next, CancellationToken ct)
    {
        var response = await next(ct);
        await db.SaveChangesAsync(ct);
        return response;
    }
}
#endregion
