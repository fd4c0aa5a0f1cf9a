using MediatR;
using Microsoft.EntityFrameworkCore;
using RedisLocking;
using Wallet.Pipeline;

namespace Wallet.Transfers;

[Locked("tenant:{TenantId}:account:{From}", "tenant:{TenantId}:account:{To}", WaitMilliseconds = 5000)]
public sealed record Refund(string TenantId, Guid TransferId, int From, int To) : IRequest<Result<Transfer>>;

public sealed class RefundHandler(WalletDb db) : IRequestHandler<Refund, Result<Transfer>>
{
    public async Task<Result<Transfer>> Handle(Refund request, CancellationToken cancellationToken)
    {
        var transfer = await db.Transfers.SingleAsync(t => t.Id == request.TransferId, cancellationToken);
        var from = await db.Accounts.SingleAsync(a => a.TenantId == request.TenantId && a.Id == request.From, cancellationToken);
        var to = await db.Accounts.SingleAsync(a => a.TenantId == request.TenantId && a.Id == request.To, cancellationToken);
        if (transfer.IsRefunded)
            return new Rejected("The transfer is already refunded.");
        if (to.Balance < transfer.Amount)
            return new Rejected("The balance is too low.");

        to.Balance -= transfer.Amount;
        from.Balance += transfer.Amount;
        transfer.IsRefunded = true;
        return transfer;
    }
}
