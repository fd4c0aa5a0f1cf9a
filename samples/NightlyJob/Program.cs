using NightlyJob;

var builder = Host.CreateApplicationBuilder(args);
if (builder.Configuration.GetConnectionString("Redis") is { Length: > 0 } redis)
    builder.Services.AddRedisLocking(redis);
else
    builder.Services.AddInMemoryLocking();

builder.Services.AddCronJob<NightlyReport>("nightly-report", builder.Configuration["Cron"] ?? "0 2 * * *");
await builder.Build().RunAsync();
