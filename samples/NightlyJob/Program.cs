using NightlyJob;

var builder = Host.CreateApplicationBuilder(args);
builder.AddRedisLocks();
if (string.IsNullOrEmpty(builder.Configuration.GetConnectionString("Redis")))
    builder.Services.AddInMemoryLocking();

builder.Services.AddCronJob<NightlyReport>("nightly-report", builder.Configuration["Cron"] ?? "0 2 * * *");
await builder.Build().RunAsync();
