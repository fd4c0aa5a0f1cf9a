using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static RedisLocking.Repository.Tests.Snippets.Guide.ReadersCode;

namespace RedisLocking.Repository.Tests.Snippets.Guide;

/// <summary>The registrations and endpoints that the guide shows.</summary>
internal static class Startup
{
    public static void Register(WebApplicationBuilder builder)
    {
        #region guide-idempotency-policy
        builder.Services.Configure<IdempotencyOptions>(options => options.DefaultPolicy = options.DefaultPolicy with
        {
            Wait = TimeSpan.FromSeconds(10),       // How long a duplicate waits for the first request.
            RequireKey = true,                     // Rejects a request without a key.
            KeepFor = TimeSpan.FromDays(3),        // How long responses are stored, and use memory.
            KeepStatus = status => status < 400,   // Doesn't store 4xx responses.
        });
        #endregion

        #region guide-job-options
        builder.Services.AddCronJob<Report>("nightly-report", "0 2 * * *", job =>
        {
            job.TimeZone = "Europe/Berlin";                                     // The default is UTC.
            job.MaxAttempts = 5;                                                // Across all instances. The default is 3.
            job.Lease = new LeaseOptions { MaxHold = TimeSpan.FromHours(2) };   // Cancels a run that hangs.
        });
        #endregion

        #region guide-job-names
        foreach (var region in builder.Configuration.GetSection("Regions").GetChildren())
            builder.Services.AddCronJob<Report>($"report:{region.Value}", "@daily");
        #endregion

        #region guide-in-memory
        builder.AddRedisLocks();
        if (builder.Environment.IsDevelopment())
            builder.Services.AddInMemoryLocking();
        #endregion

        #region guide-failover
        builder.AddRedisLocks(configure: options =>
        {
            options.ReplicaAcks = 1;                             // Wait until one replica has the lock.
            options.RestartHoldOff = TimeSpan.FromSeconds(30);   // Grant no locks for 30 s after a failover or restart.
        });
        #endregion

        #region guide-value
        builder.Services.Configure<LockingOptions>(options => options.AddValue("basket", http =>
            http.User.Identity?.Name is { } user ? $"user:{user}"
            : http.Request.Cookies["basket"] is { Length: > 0 } guest ? $"guest:{guest}"
            : null));
        #endregion

        #region guide-exactly-once
        builder.AddFence<ShopDb>(options => options.StoreAnswers = true);
        var app = builder.Build();
        app.MapPost("/orders/{id}/lines", [Idempotent, Locked("order:{id}"), Fenced<ShopDb>] (int id, ShopDb db) => AddLineAsync(id, db));
        #endregion
    }

    public static async Task CatchAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await next(context);
        }
        #region guide-exception-filter
        catch (Exception exception) when (exception.ToLockProblem(context) is null)
        #endregion
        {
            context.Response.StatusCode = StatusCodes.Status500InternalServerError;
        }
    }

    public static void Map(WebApplication app)
    {
        #region guide-endpoint-wait
        app.MapPost("/orders/{id}/ship", [Locked("order:{id}", WaitMilliseconds = 5000)] (int id) => ShipAsync(id));
        #endregion
    }
}
