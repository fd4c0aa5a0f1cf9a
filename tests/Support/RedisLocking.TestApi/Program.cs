using RedisLocking;
using RedisLocking.TestApi;
using StackExchange.Redis;

// Hosts locked endpoints, so that a test can run multiple application instances.
//   dotnet RedisLocking.TestApi.dll HOST:PORT
// The program prints its address after startup, and exits when its standard input is closed.

// Connections and replies can be slow on a busy machine.
var redis = await ConnectionMultiplexer.ConnectAsync($"{args[0]},connectTimeout=60000,asyncTimeout=60000");
await Task.Yield(); // Client version 1.2 runs continuations on its reader thread, which reading the console would block forever.
var builder = WebApplication.CreateBuilder();
builder.Logging.ClearProviders();
builder.WebHost.UseUrls("http://127.0.0.1:0");
builder.Services.AddSingleton<IConnectionMultiplexer>(redis);
builder.Services.AddSingleton<Gate>();
builder.Services.AddSingleton<ConcurrencyDetector>();
builder.AddRedisLocks(connectionName: null, options => options.OperationDeadline = TimeSpan.FromMinutes(1));
builder.Services.Configure<LockPolicies>(policies => policies.Add("patient", new LockPolicy { Wait = TimeSpan.FromMinutes(1) }));

builder.Services.AddRazorPages();

var app = builder.Build();
app.MapPost("/gated/{id}", [Locked("gated:{id}")] (Gate gate) => gate.PassAsync());
app.MapPost("/open-gate", (Gate gate) => gate.Open());
app.MapPost("/in-turn/{id}", [Locked("in-turn:{id}", Policy = "patient")] (ConcurrencyDetector detector) => detector.CheckAsync());
app.MapPost("/names", [Locked("name:{body:name|lower}")] (Named named) => Results.Ok(named));
app.MapRazorPages();
await app.StartAsync();

Console.WriteLine(app.Urls.Single());
while (await Console.In.ReadLineAsync() is not null)
{
    // Ignore the input. The loop only waits for it to be closed.
}
