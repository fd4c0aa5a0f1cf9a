using MediatR;
using Microsoft.EntityFrameworkCore;
using RedisLocking.Jobs;
using Wallet.Pipeline;

namespace Wallet.Background;

#region wallet-job
public sealed class MonthlyFees(WalletDb db, IServiceScopeFactory scopes) : ICronJob
{
    public async Task RunAsync(JobRun run, CancellationToken cancellationToken)
    {
        var month = new DateOnly(run.Occurrence.Year, run.Occurrence.Month, day: 1);
        var commands = await db.Accounts.Where(a => a.LastFee < month).Select(a => new ChargeFee(a.TenantId, a.Id, month)).ToListAsync(cancellationToken);
        var busyCount = 0;
        foreach (var command in commands)
        {
            await using var scope = scopes.CreateAsyncScope();
            var result = await scope.ServiceProvider.GetRequiredService<ISender>().Send(command, cancellationToken);
            if (result is Busy)
                busyCount++;
        }

        if (busyCount > 0)
            throw new InvalidOperationException($"{busyCount} accounts were busy.");   // The next attempt charges them.
    }
}
#endregion
