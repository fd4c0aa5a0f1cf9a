using PointsService;
using UserRegistration.Storage;

var builder = WebApplication.CreateBuilder(args);
var usesRedis = await builder.AddRedisIfConfiguredAsync();
if (usesRedis)
    builder.Services.AddSingleton<IPointsLedger, RedisPointsLedger>();
else
    builder.Services.AddSingleton<IPointsLedger, MemoryPointsLedger>();
builder.Services.AddProblemDetails();
builder.Services.AddHealthChecks();
builder.Services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = false); // Otherwise, invalid JSON causes a 500 in Development.

var app = builder.Build();
app.UseExceptionHandler();
app.UseStatusCodePages();
app.MapPoints();
app.MapHealthChecks("/health");
await app.RunAsync();
