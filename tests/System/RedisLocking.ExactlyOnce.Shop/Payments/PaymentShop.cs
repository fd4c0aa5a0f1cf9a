using MediatR;
using Microsoft.EntityFrameworkCore;
using Payments;
using Payments.Charging;
using Payments.Orders;
using Payments.Simulation;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Runs the payment endpoint of samples/Payments with stop points, and a naive handler for comparison.</summary>
internal static class PaymentShop
{
    public static async Task RunAsync(WebApplicationBuilder builder, Uri providerAddress)
    {
        builder.AddShop();
        builder.Services.AddSimulatedSignIn();
        builder.Services.AddScoped<RequestStop>();
        builder.Services.AddScoped<NaivePayOrderHandler>();
        builder.Services.AddHttpClient<IPaymentProvider, ProviderClient>(http => http.BaseAddress = providerAddress);
        builder.Services.AddMediatR(mediator =>
        {
            mediator.RegisterServicesFromAssemblyContaining<NaivePayOrder>();
            mediator.TypeEvaluator = type => type == typeof(NaivePayOrderHandler); // The other handlers need the database of the registrations.
        });
        builder.Services.AddDbContext<OrdersDb>((provider, options) => options
            .UseNpgsql(builder.Configuration.GetConnectionString("Shop"))
            .AddInterceptors(new PaymentStopInterceptor(provider.GetRequiredService<RequestStop>())));

        var app = builder.Build();
        await using (var scope = app.Services.CreateAsyncScope())
            await scope.ServiceProvider.GetRequiredService<OrdersDb>().Database.EnsureCreatedAsync();

        app.Use(RequestStop.ReadHeaderAsync);
        app.Use(ReportDisconnectAsync);
        app.MapPayments();
        MapNaivePayments(app);
        app.MapPut("/orders/{id}", CreateOrderAsync);
        app.MapGet("/orders/{id}", GetOrderAsync);
        await app.RunAsync();
    }

    private static void MapNaivePayments(WebApplication app)
    {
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

    private static async Task CreateOrderAsync(Guid id, string customer, OrdersDb db)
    {
        db.Orders.Add(new Order { Id = id, Customer = customer, Total = 10, ReservedUntil = DateTime.UtcNow.AddDays(1) });
        await db.SaveChangesAsync();
    }

    private static async Task<StoredOrder> GetOrderAsync(Guid id, OrdersDb db)
    {
        var order = await db.Orders.Include(order => order.Attempts).SingleAsync(order => order.Id == id);
        var chargeIds = await db.Payments.Where(payment => payment.OrderId == id).Select(payment => payment.ChargeId).ToListAsync();
        return new StoredOrder(order.Status == OrderStatus.Paid, order.Attempts.Count, chargeIds);
    }
}
