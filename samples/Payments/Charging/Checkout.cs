using Microsoft.EntityFrameworkCore;
using Payments.Orders;

namespace Payments.Charging;

/// <summary>Charges an order once. Call its methods through <see cref="OrderLock"/>.</summary>
/// <remarks>The methods take no cancellation token, because canceling wouldn't undo a charge.</remarks>
public sealed class Checkout(OrdersDb db, IPaymentProvider provider, TimeProvider time, ILogger<Checkout> logger)
{
    // Much shorter than the time for which the provider retains an idempotency key.
    private static readonly TimeSpan ResendWindow = TimeSpan.FromMinutes(5);

    // Leaves time for the last resend to complete, and to appear in the provider's search.
    private static readonly TimeSpan AbandonAfter = TimeSpan.FromMinutes(15);

    private DateTime Now => time.GetUtcNow().UtcDateTime;

    #region payment-checkout
    public async Task PayAsync(Order order, string paymentMethod)
    {
        // A previous attempt might have charged a card, so it needs a result before another one starts.
        await ReconcileAsync(order);
        if (order.OpenAttempt is { Status: AttemptStatus.Unknown } previous && Now - previous.StartedAt < ResendWindow)
            await ChargeAsync(order, previous);
        if (order.OpenAttempt?.PaymentMethod != paymentMethod)
            await CancelPendingAsync(order);
        if (!order.AwaitsCustomer)
            return;

        if (order.Total == 0)   // Providers reject this amount.
        {
            order.Status = OrderStatus.Paid;
            await db.SaveChangesAsync();
            return;
        }

        // Commit before charging, so that a retry sends the same key and payment method.
        var attempt = new PaymentAttempt { Id = Guid.NewGuid(), OrderId = order.Id, PaymentMethod = paymentMethod, StartedAt = Now };
        db.Add(attempt);
        await db.SaveChangesAsync();
        await ChargeAsync(order, attempt);
    }
    #endregion

    // Looks up the result of the open attempt, without charging.
    public async Task ReconcileAsync(Order order)
    {
        if (order.OpenAttempt is not { } attempt)
            return;

        var isOverdue = attempt.Status == AttemptStatus.Unknown && Now - attempt.StartedAt > AbandonAfter;
        var charge = await provider.FindChargeAsync(attempt.Id);
        if (charge is not null)
        {
            await RecordAsync(order, charge);
        }
        else if (isOverdue)
        {
            attempt.Status = AttemptStatus.Abandoned;
            await db.SaveChangesAsync();
            logger.LogWarning("Abandoned attempt {AttemptId} of order {OrderId}, which has no charge.", attempt.Id, order.Id);
        }
    }

    // The customer can confirm the charge at the same time, so the provider's response determines the result.
    public async Task CancelPendingAsync(Order order)
    {
        if (order.OpenAttempt?.ChargeId is not { } chargeId)
            return;

        var charge = await provider.CancelAsync(chargeId);
        await RecordAsync(order, charge);
    }

    // Only the open attempt can change the order, so results can arrive twice and in any order.
    public async Task RecordAsync(Order order, Charge charge)
    {
        var attempt = order.Attempts.Single(a => a.Id == charge.AttemptId);
        if (!attempt.IsOpen)
        {
            await RefundIfUnusedAsync(charge);
            return;
        }

        attempt.ChargeId = charge.Id;
        attempt.Status = charge.Status switch
        {
            ChargeStatus.Succeeded => AttemptStatus.Succeeded,
            ChargeStatus.Declined => AttemptStatus.Declined,
            _ => AttemptStatus.Pending,
        };
        if (charge.Status == ChargeStatus.Succeeded)
        {
            order.Status = OrderStatus.Paid;
            db.Add(new Payment { OrderId = order.Id, ChargeId = charge.Id, Amount = charge.Amount });
        }

        await db.SaveChangesAsync();
    }

    private async Task ChargeAsync(Order order, PaymentAttempt attempt)
    {
        var charge = await provider.ChargeAsync(new ChargeRequest(attempt.Id, order.Id, order.Total, attempt.PaymentMethod));
        await RecordAsync(order, charge);
    }

    // A paused process can still charge after its attempt was abandoned, or after its key has expired.
    private async Task RefundIfUnusedAsync(Charge charge)
    {
        var isRecorded = await db.Payments.AnyAsync(p => p.OrderId == charge.OrderId && p.ChargeId == charge.Id);
        if (isRecorded || charge.Status != ChargeStatus.Succeeded)
            return;

        await provider.RefundAsync(charge.Id);
        logger.LogWarning("Refunded the late charge {ChargeId} of order {OrderId}.", charge.Id, charge.OrderId);
    }
}
