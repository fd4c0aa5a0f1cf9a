using MediatR;
using RedisLocking;
using Wallet.Pipeline;

namespace Wallet.Transfers;

#region wallet-command
[Locked("tenant:{TenantId}:account:{From}", "tenant:{TenantId}:account:{To}", WaitMilliseconds = 5000)]
public sealed record SendMoney(string TenantId, int From, int To, decimal Amount) : IRequest<Result<Transfer>>;

public sealed class SendMoneyHandler(WalletDb db) : IRequestHandler<SendMoney, Result<Transfer>>
{
    public async Task<Result<Transfer>> Handle(SendMoney request, CancellationToken cancellationToken)
    {
        var from = await db.Accounts.FindAsync([request.TenantId, request.From], cancellationToken);
        var to = await db.Accounts.FindAsync([request.TenantId, request.To], cancellationToken);
        if (from is null || to is null || request.Amount <= 0 || from.Balance < request.Amount)
            return new Rejected("Check the accounts and the amount.");
        if (await db.GetSentTodayAsync(from, cancellationToken) + request.Amount > 1000)
            return new Rejected("The daily limit would be exceeded.");

        from.Balance -= request.Amount;
        to.Balance += request.Amount;
        var transfer = new Transfer { TenantId = request.TenantId, From = from.Id, To = to.Id, Amount = request.Amount };
        db.Transfers.Add(transfer);
        db.Outbox.Add(new OutboxMessage(transfer.Id, $"Account {to.Id} has received {request.Amount}."));
        return transfer;
    }
}
#endregion
