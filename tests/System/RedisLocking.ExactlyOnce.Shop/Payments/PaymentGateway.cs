namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Represents the SDK of a payment provider.</summary>
public interface IPaymentGateway
{
    /// <summary>Charges the customer for the order, and returns the ID of the charge.</summary>
    Task<string> ChargeAsync(Order order, string? idempotencyKey, CancellationToken cancellationToken);
}

/// <summary>Calls the test's gateway, with a stop point before and after the call.</summary>
internal sealed class PaymentGateway(HttpClient http, RequestStop stop) : IPaymentGateway
{
    public async Task<string> ChargeAsync(Order order, string? idempotencyKey, CancellationToken cancellationToken)
    {
        await stop.StopIfAtAsync(StopPoint.AfterRead);

        using var request = new HttpRequestMessage(HttpMethod.Post, "/charges") { Content = JsonContent.Create(order) };
        if (idempotencyKey is not null)
            request.Headers.Add("Idempotency-Key", idempotencyKey);
        using var response = await http.SendAsync(request, cancellationToken);
        response.EnsureSuccessStatusCode();
        var chargeId = await response.Content.ReadAsStringAsync(cancellationToken);

        await stop.StopIfAtAsync(StopPoint.AfterCharge);
        return chargeId;
    }
}
