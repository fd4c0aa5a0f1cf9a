using MediatR;
using Microsoft.EntityFrameworkCore;
using RedisLocking;
using Wallet.Pipeline;

namespace Wallet.Background;

[Locked("tenant:{TenantId}:account:{AccountId}", WaitMilliseconds = 5000)]
public sealed record ChargeFee(string TenantId, int AccountId, DateOnly Month) : IRequest<Result<Account>>;

public sealed class ChargeFeeHandler(WalletDb db) : IRequestHandler<ChargeFee, Result<Account>>
{
    public async Task<Result<Account>> Handle(ChargeFee request, CancellationToken cancellationToken)
    {
        var account = await db.Accounts.SingleAsync(a => a.TenantId == request.TenantId && a.Id == request.AccountId, cancellationToken);
        if (account.LastFee >= request.Month)
            return new Rejected("The fee is already charged.");

        account.Balance -= Math.Min(account.Balance, 1);
        account.LastFee = request.Month;
        return account;
    }
}
