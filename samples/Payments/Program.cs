using Microsoft.EntityFrameworkCore;
using Payments;
using Payments.Charging;
using Payments.Orders;
using Payments.Simulation;

var builder = WebApplication.CreateBuilder(args);
var settings = builder.Configuration;
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.WebHost.UseUrls($"http://127.0.0.1:{settings.GetValue("Port", 0)}");

if (settings.GetConnectionString("Postgres") is { Length: > 0 } postgres)
    builder.Services.AddDbContext<OrdersDb>(options => options.UseNpgsql(postgres));
else
    builder.Services.AddDbContext<OrdersDb>(options => options.UseSqlite("Data Source=payments.db"));

builder.AddShop();
if (string.IsNullOrEmpty(settings.GetConnectionString("Redis")))
    builder.Services.AddInMemoryLocking(); // Sufficient for a single application instance.

#region payment-job
builder.Services.AddCronJob<UnpaidOrdersJob>("unpaid-orders", "* * * * *");   // Every minute.
#endregion

// A real shop replaces these two calls with its authentication and its provider's SDK.
builder.Services.AddSimulatedSignIn();
builder.Services.AddSimulatedProvider();

await using var app = builder.Build();
app.MapOrders();
app.MapPayments();

await using (var scope = app.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<OrdersDb>().Database.EnsureCreatedAsync();

await app.StartAsync();
await Demo.RunAsync(app);
if (settings["Port"] is null)
    app.Lifetime.StopApplication();
else
    Console.WriteLine($"The shop is listening on {app.Urls.Single()}. Press Ctrl+C to stop it.");
await app.WaitForShutdownAsync();
