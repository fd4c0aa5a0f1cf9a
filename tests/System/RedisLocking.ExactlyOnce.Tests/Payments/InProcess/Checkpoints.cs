using System.Data.Common;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Payments.Charging;

namespace RedisLocking.ExactlyOnce.Tests.Payments.InProcess;

/// <summary>Adds a checkpoint before each query, save and transaction. A stop inside a transaction would block all other writers on SQLite.</summary>
internal sealed class ConnectionCheckpoints : DbConnectionInterceptor
{
    public override async ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        await Operation.VisitAsync(Checkpoint.BeforeDatabaseCall);
        return result;
    }
}

/// <summary>Adds a checkpoint before and after each call to the provider.</summary>
internal sealed class ProviderCheckpoints(IPaymentProvider provider) : IPaymentProvider
{
    public Task<Charge> ChargeAsync(ChargeRequest request) => CallAsync(() => provider.ChargeAsync(request));

    public Task<Charge?> FindChargeAsync(Guid attemptId) => CallAsync(() => provider.FindChargeAsync(attemptId));

    public Task<Charge> CancelAsync(string chargeId) => CallAsync(() => provider.CancelAsync(chargeId));

    public async Task RefundAsync(string chargeId)
    {
        await Operation.VisitAsync(Checkpoint.BeforeProviderCall);
        await provider.RefundAsync(chargeId);
        await Operation.VisitAsync(Checkpoint.AfterProviderCall);
    }

    public Task<WebhookEvent?> ReadWebhookAsync(HttpRequest request) => provider.ReadWebhookAsync(request);

    private static async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        await Operation.VisitAsync(Checkpoint.BeforeProviderCall);
        var result = await call();
        await Operation.VisitAsync(Checkpoint.AfterProviderCall);
        return result;
    }
}
