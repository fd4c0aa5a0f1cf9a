using MediatR;
using Microsoft.EntityFrameworkCore;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Runs the recipe of docs/web/payments.md, and a naive handler for comparison.</summary>
internal static class PaymentShop
{
    public static async Task RunAsync(WebApplicationBuilder builder, Uri gateway)
    {
        #region payment-services
        builder.AddRedisLocks();
        builder.AddFence<ShopDb>();
        builder.Services.AddScoped<Checkout>();
        #endregion

        builder.Services.AddScoped<RequestStop>();
        builder.Services.AddScoped<NaivePayOrderHandler>();
        builder.Services.AddHttpClient<IPaymentGateway, PaymentGateway>(http => http.BaseAddress = gateway);
        builder.Services.AddMediatR(mediator => mediator.RegisterServicesFromAssemblyContaining<PayOrder>());
        builder.Services.AddDbContext<ShopDb>((provider, options) => options
            .UseNpgsql(builder.Configuration.GetConnectionString("Shop"))
            .AddInterceptors(new PaymentStopInterceptor(provider.GetRequiredService<RequestStop>())));

        var app = builder.Build();
        await using (var scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<ShopDb>().Database.EnsureCreatedAsync();

        app.Use(RequestStop.ReadHeaderAsync);
        app.Use(ReportDisconnectAsync);
        MapPayments(app);
        app.MapPut("/orders/{id}", CreateOrderAsync);
        app.MapGet("/orders/{id}", GetStatusAsync);
        await app.RunAsync();
    }

    private static void MapPayments(WebApplication app)
    {
        #region payment-endpoint
        app.MapPost("/orders/{id}/pay", [Locked("order:{id}")] async (Guid id, Checkout checkout, CancellationToken ct) =>
            await checkout.PayAsync(id, ct) ? Results.Ok() : Results.NotFound());
        #endregion

        app.MapPost("/mediated/orders/{id}/pay", async (Guid id, ISender sender, CancellationToken ct) =>
            await sender.Send(new PayOrder(id), ct) ? Results.Ok() : Results.NotFound());

        app.MapPost("/naive/orders/{id}/pay", [Locked("order:{id}")] (Guid id, NaivePayOrderHandler handler, CancellationToken ct) =>
            handler.Handle(new NaivePayOrder(id), ct));
        app.MapPost("/naive/mediated/orders/{id}/pay", (Guid id, ISender sender, CancellationToken ct) => sender.Send(new NaivePayOrder(id), ct));
    }

    // The test waits for this line, so that the handler always continues with a canceled token.
    private static async Task ReportDisconnectAsync(HttpContext context, RequestDelegate next)
    {
        var path = context.Request.Path;
        await using var registration = context.RequestAborted.Register(() => Console.WriteLine($"The client of {path} disconnected."));
        await next(context);
    }

    private static async Task CreateOrderAsync(Guid id, ShopDb db)
    {
        db.Orders.Add(new Order { Id = id });
        await db.SaveChangesAsync();
    }

    private static async Task<OrderStatus> GetStatusAsync(Guid id, ShopDb db)
    {
        var isPaid = await db.Orders.AnyAsync(order => order.Id == id && order.IsPaid);
        var chargeIds = await db.Payments.Where(payment => payment.OrderId == id).Select(payment => payment.ChargeId).ToListAsync();
        return new OrderStatus(isPaid, chargeIds);
    }
}
