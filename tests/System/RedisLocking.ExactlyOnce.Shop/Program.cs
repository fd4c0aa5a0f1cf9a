using RedisLocking.ExactlyOnce.Shop;

// Registers users in a database that has no unique index. The crash matrix runs this application as a separate process.
var builder = WebApplication.CreateSlimBuilder(args);
var database = builder.Configuration.GetValue<Database>("Database");
var connection = builder.Configuration["Connection"]!;

builder.Services.AddRedisLocking(builder.Configuration["Redis"]!, options => options.Ttl = TimeSpan.FromSeconds(1)).AddEndpointLocking();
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
