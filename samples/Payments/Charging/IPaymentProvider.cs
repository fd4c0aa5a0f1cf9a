namespace Payments.Charging;

/// <summary>Calls the payment provider. docs/web/payments.md explains how to map its statuses and events.</summary>
public interface IPaymentProvider
{
    // Sends AttemptId as the idempotency key, and stores both IDs in the charge's metadata.
    Task<Charge> ChargeAsync(ChargeRequest request);

    // Searches the metadata, and returns the current state of the charge, or null.
    Task<Charge?> FindChargeAsync(Guid attemptId);

    // Cancels the charge only if it's waiting for the customer's browser. Returns its current state, even if it has completed or can't be canceled.
    Task<Charge> CancelAsync(string chargeId);

    // Refunds the whole charge. Does nothing if it's already refunded.
    Task RefundAsync(string chargeId);

    // Returns null if the signature is invalid.
    Task<WebhookEvent?> ReadWebhookAsync(HttpRequest request);
}

public enum ChargeStatus { Pending, Succeeded, Declined }

public sealed record ChargeRequest(Guid AttemptId, Guid OrderId, decimal Amount, string PaymentMethod);

public sealed record Charge(string Id, Guid AttemptId, Guid OrderId, decimal Amount, ChargeStatus Status);

// Charge is null for an event that isn't a final result, such as the creation of a charge, and for a charge without the metadata.
public sealed record WebhookEvent(string Id, Charge? Charge);

// The outcome of a call is unknown, for example after a timeout or a server error.
public sealed class ProviderException(string message, Exception? cause = null) : Exception(message, cause);
