using RedisLocking.ExactlyOnce.Shop;

// Registers users in a database that has no unique index, or charges orders if a provider is specified. The tests run it as a separate process.
var builder = WebApplication.CreateSlimBuilder(args);
if (builder.Configuration["Provider"] is { } provider)
{
    await PaymentShop.RunAsync(builder, new Uri(provider));
    return;
}

if (builder.Configuration["Invoices"] is { } invoices)
{
    await InvoiceWorker.RunAsync(builder, invoices);
    return;
}

if (builder.Configuration["Orders"] is { } orders)
{
    await FailingShop.RunAsync(builder, orders);
    return;
}

var database = builder.Configuration.GetValue<Database>("Database");
var connection = builder.Configuration["Connection"]!;
if (builder.Configuration.GetValue<bool>("Stock"))
{
    await StockWorker.RunAsync(builder, database, connection);
    return;
}

builder.AddRedisLocks(configure: options => options.Ttl = TimeSpan.FromSeconds(1));
builder.Services.AddScoped<RequestStop>();
if (database == Database.MongoDB)
    builder.Services.AddMongoShop(connection);
else
    builder.Services.AddSqlShop(database, connection);

var app = builder.Build();
app.Use(RequestStop.ReadHeaderAsync);
if (database == Database.MongoDB)
    app.MapMongoShop();
else
    await app.MapSqlShopAsync();
await app.RunAsync();
