using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.EntityFrameworkCore;
using Payments;
using Payments.Charging;
using Payments.Orders;

namespace RedisLocking.ExactlyOnce.Tests.Payments.Histories;

/// <summary>Replaces one route of the sample with flawed code, which the histories must detect.</summary>
internal static class FlawedRoutes
{
    private const int BeforeSampleRoutes = -1;

    /// <summary>Maps the recipe of version 0.8.0, which has one key for each order. A decline throws, as it does in Stripe's SDK.</summary>
    public static void MapPaymentWithOneKeyPerOrder(WebApplication app) =>
        app.MapPost("/orders/{id}/pay", [Locked("order:{id}")] async (Guid id, PayRequest request, OrdersDb db, IPaymentProvider provider) =>
        {
            var order = await db.Orders.SingleAsync(order => order.Id == id);
            if (order.Status != OrderStatus.Unpaid)
                return order.Status == OrderStatus.Paid ? Results.Ok() : Results.StatusCode(410);

            var charge = await provider.ChargeAsync(new ChargeRequest(AttemptId: order.Id, order.Id, order.Total, request.PaymentMethod!));
            if (charge.Status == ChargeStatus.Declined)
                throw new ProviderException("The card was declined.");

            order.Status = OrderStatus.Paid;
            db.Add(new Payment { OrderId = order.Id, ChargeId = charge.Id, Amount = charge.Amount });
            await db.SaveChangesAsync();
            return Results.Ok();
        }).WithOrder(BeforeSampleRoutes);

    /// <summary>Maps the webhook of version 0.8.0, which locks and deduplicates the event's ID.</summary>
    public static void MapWebhookThatLocksTheEvent(WebApplication app) => MapWebhook(app, webhook => LockName.Format($"webhook:{webhook.Id}"));

    public static void MapWebhookWithoutFence(WebApplication app) => MapWebhook(app, webhook => LockName.Format($"order:{webhook.Charge!.OrderId}"));

    private static void MapWebhook(WebApplication app, Func<WebhookEvent, LockName> getLockName)
    {
        ConcurrentBag<string> inbox = [];
        app.MapPost("/webhook", async (HttpRequest request, IPaymentProvider provider, ILockProvider locks, OrdersDb db, Checkout checkout) =>
        {
            var webhook = (await provider.ReadWebhookAsync(request))!;
            if (webhook.Charge is null)
                return;

            await using var lease = await locks.Mutex(getLockName(webhook)).AcquireAsync(TimeSpan.FromSeconds(30));
            if (inbox.Contains(webhook.Id))
                return;

            var order = await db.Orders.Include(order => order.Attempts).SingleAsync(order => order.Id == webhook.Charge.OrderId);
            await checkout.RecordAsync(order, webhook.Charge);
            inbox.Add(webhook.Id);
        }).WithOrder(BeforeSampleRoutes);
    }
}
