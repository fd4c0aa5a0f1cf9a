using Payments.Charging;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Calls the test's provider, with a stop point before and after a charge.</summary>
internal sealed class ProviderClient(HttpClient http, RequestStop stop) : IPaymentProvider
{
    public async Task<Charge> ChargeAsync(ChargeRequest request)
    {
        await stop.StopIfAtAsync(StopPoint.BeforeCharge);
        var charge = await PostAsync(request);
        await stop.StopIfAtAsync(StopPoint.AfterCharge);
        return charge;
    }

    public Task<Charge?> FindChargeAsync(Guid attemptId) => http.GetFromJsonAsync<Charge>($"/charges?attemptId={attemptId}");

    public Task<Charge> CancelAsync(string chargeId) => throw new InvalidOperationException("This provider has no pending charges.");

    public Task RefundAsync(string chargeId) => throw new InvalidOperationException("A pause of a few seconds must not cause a refund.");

    public Task<WebhookEvent?> ReadWebhookAsync(HttpRequest request) => throw new NotSupportedException("This provider sends no webhooks.");

    private async Task<Charge> PostAsync(ChargeRequest request)
    {
        try
        {
            using var response = await http.PostAsJsonAsync("/charges", request);
            response.EnsureSuccessStatusCode();
            return (await response.Content.ReadFromJsonAsync<Charge>())!;
        }
        catch (HttpRequestException exception)
        {
            throw new ProviderException("The charge has no response.", exception);
        }
    }
}
