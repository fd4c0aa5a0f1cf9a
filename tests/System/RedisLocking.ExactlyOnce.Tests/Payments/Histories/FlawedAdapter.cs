using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Payments.Charging;
using Payments.Simulation;

namespace RedisLocking.ExactlyOnce.Tests.Payments.Histories;

/// <summary>Uses the provider as the recipe of version 0.9.0 does: it treats every event as a result, and never cancels a charge.</summary>
internal sealed class FlawedAdapter(SimulatedProvider provider) : IPaymentProvider
{
    public Task<Charge> ChargeAsync(ChargeRequest request) => provider.ChargeAsync(request);

    public Task<Charge?> FindChargeAsync(Guid attemptId) => provider.FindChargeAsync(attemptId);

    public Task<Charge> CancelAsync(string chargeId) => Task.FromResult(provider.GetLedger().Single(entry => entry.Charge.Id == chargeId).Charge);

    public Task RefundAsync(string chargeId) => provider.RefundAsync(chargeId);

    public async Task<WebhookEvent?> ReadWebhookAsync(HttpRequest request)
    {
        var received = (await JsonSerializer.DeserializeAsync<ProviderEvent>(request.Body))!;
        return new WebhookEvent(received.Id, received.Charge);
    }
}
