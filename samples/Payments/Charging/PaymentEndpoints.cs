using System.Security.Claims;
using Microsoft.EntityFrameworkCore;
using Payments.Orders;

namespace Payments.Charging;

public sealed record PayRequest(string? PaymentMethod);

public static class PaymentEndpoints
{
    public static void MapPayments(this IEndpointRouteBuilder app)
    {
        app.MapPost("/orders/{id}/pay", PayAsync).RequireAuthorization();
        app.MapPost("/webhook", ReceiveWebhookAsync).AllowAnonymous();
    }

    private static async Task<IResult> PayAsync(
        Guid id, PayRequest request, ClaimsPrincipal user,
        OrdersDb db, OrderLock orderLock, Checkout checkout, ILogger<Checkout> logger, CancellationToken ct)
    {
        var customer = user.GetCustomerId();
        var total = await db.Orders.Where(o => o.Id == id && o.Customer == customer).Select(o => (decimal?)o.Total).SingleOrDefaultAsync(ct);
        if (total is null)
            return Results.NotFound();
        if (total != 0 && string.IsNullOrWhiteSpace(request.PaymentMethod))
            return Results.Problem("A payment method is required.", statusCode: 400);

        try
        {
            var order = await orderLock.RunAsync(id, order => checkout.PayAsync(order, request.PaymentMethod ?? ""), ct);
            return order switch
            {
                { Status: OrderStatus.Paid } => Results.Ok(OrderResponse.From(order)),
                { Status: not OrderStatus.Unpaid } => Results.Problem("The order can no longer be paid.", statusCode: 410),
                { OpenAttempt.Status: AttemptStatus.Pending } => Results.Accepted($"/orders/{id}", OrderResponse.From(order)),
                { OpenAttempt.Status: AttemptStatus.Unknown } => UnknownOutcome(),
                _ => Results.Problem("The payment was declined.", statusCode: 402),
            };
        }
        catch (ProviderException exception)
        {
            logger.LogInformation(exception, "The payment of order {OrderId} has no result yet.", id);
            return UnknownOutcome();
        }
        catch (DbUpdateException exception)
        {
            // After a lost lock, the unique index can reject the payment before the fence does. A retry returns the order's state.
            logger.LogWarning(exception, "Could not save the payment of order {OrderId}.", id);
            return UnknownOutcome();
        }

        static IResult UnknownOutcome() => Results.Problem("The payment has no result yet. Try again.", statusCode: 503);
    }

    private static async Task<IResult> ReceiveWebhookAsync(
        HttpRequest request, IPaymentProvider provider,
        OrdersDb db, OrderLock orderLock, Checkout checkout, ILogger<Checkout> logger, CancellationToken ct)
    {
        var webhook = await provider.ReadWebhookAsync(request);
        if (webhook is null)
            return Results.BadRequest();

        if (webhook.Charge is not { } charge)
            return Results.Ok();

        // Another environment can share the provider's account, and its events would otherwise fail on every redelivery.
        var isKnown = await db.Set<PaymentAttempt>().AnyAsync(a => a.Id == charge.AttemptId, ct);
        if (isKnown)
            await orderLock.RunAsync(charge.OrderId, order => checkout.RecordAsync(order, charge), ct);
        else
            logger.LogWarning("Ignored the charge {ChargeId}, whose attempt is unknown.", charge.Id);
        return Results.Ok();
    }
}
