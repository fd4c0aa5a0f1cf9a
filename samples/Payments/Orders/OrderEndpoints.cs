using System.Security.Claims;
using Microsoft.EntityFrameworkCore;
using RedisLocking;

namespace Payments.Orders;

public sealed record OrderRequest(int ProductId);

public static class OrderEndpoints
{
    public static void MapOrders(this IEndpointRouteBuilder app)
    {
        app.MapPost("/orders", PlaceOrderAsync).RequireAuthorization();
        app.MapGet("/orders/{id}", GetOrderAsync).RequireAuthorization();
    }

    public static string GetCustomerId(this ClaimsPrincipal user) =>
        user.FindFirstValue(ClaimTypes.NameIdentifier) ?? throw new InvalidOperationException("The user has no name identifier claim.");

    #region payment-order
    [Idempotent(RequireKey = true), Locked("product:{body:productId}", WaitMilliseconds = 30_000), Fenced<OrdersDb>]
    private static async Task<IResult> PlaceOrderAsync(OrderRequest request, ClaimsPrincipal user, OrdersDb db, TimeProvider time)
    {
        var product = await db.Products.FindAsync(request.ProductId);
        if (product is not { Stock: > 0 })
            return Results.Problem("The product is not in stock.", statusCode: 400);

        // Subtract in SQL, because an expired order returns its item without the product's lock.
        await db.Products.Where(p => p.Id == product.Id).ExecuteUpdateAsync(set => set.SetProperty(p => p.Stock, p => p.Stock - 1));
        var order = new Order
        {
            Customer = user.GetCustomerId(),
            ProductId = product.Id,
            Total = product.Price,
            ReservedUntil = time.GetUtcNow().UtcDateTime.AddMinutes(30),
        };
        db.Add(order);
        await db.SaveChangesAsync();
        return Results.Created($"/orders/{order.Id}", OrderResponse.From(order));
    }
    #endregion

    private static async Task<IResult> GetOrderAsync(Guid id, ClaimsPrincipal user, OrdersDb db, CancellationToken ct)
    {
        var customer = user.GetCustomerId();
        var order = await db.Orders.Include(o => o.Attempts).SingleOrDefaultAsync(o => o.Id == id && o.Customer == customer, ct);
        return order is null ? Results.NotFound() : Results.Ok(OrderResponse.From(order));
    }
}
