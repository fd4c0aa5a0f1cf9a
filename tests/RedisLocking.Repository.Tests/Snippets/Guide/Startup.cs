using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static RedisLocking.Repository.Tests.Snippets.Guide.ReadersCode;

namespace RedisLocking.Repository.Tests.Snippets.Guide;

/// <summary>The registrations and endpoints that the guide shows.</summary>
internal static class Startup
{
    public static void Register(WebApplicationBuilder builder)
    {
        #region guide-register
        builder.Services.AddRedisLocking("localhost:6379");
        builder.Services.AddScoped<Payments>();
        #endregion

        #region guide-idempotency-policy
        builder.Services.AddEndpointLocking(idempotency: options => options.DefaultPolicy = new IdempotencyPolicy
        {
            KeepFor = TimeSpan.FromDays(3),        // how long answers are kept; the default is 24 hours
            Wait = TimeSpan.FromSeconds(10),       // a repeated request waits for the first, and gets its answer
            RequireKey = false,                    // a request without a key just runs
            Key = "{header:X-Request-Id}",         // reads the key from another header
            KeepStatus = status => status < 400,   // stores no 4xx, so a repeated request runs the handler
        });
        #endregion

        #region guide-fencing
        builder.Services.AddFencing<ShopDb>(options => options.GuardOwnTransactions = true);
        #endregion

        #region guide-job-options
        builder.Services.AddCronJob<Report>("nightly-report", "0 2 * * *", job =>
        {
            job.TimeZone = "Europe/Berlin";                                     // the default is UTC
            job.MaxAttempts = 5;                                                // after an exception or a crash; the default is 3
            job.Lease = new LeaseOptions { MaxHold = TimeSpan.FromHours(2) };   // cancels a run that hangs
        });
        #endregion

        #region guide-job-names
        foreach (var region in builder.Configuration.GetSection("Regions").GetChildren())
            builder.Services.AddCronJob<Report>($"report:{region.Value}", "@daily");
        #endregion

        #region guide-leader
        builder.Services.AddLeaderElectedService<Outbox>("outbox");
        #endregion

        #region guide-in-memory
        if (builder.Environment.IsDevelopment())
            builder.Services.AddInMemoryLocking();
        else
            builder.Services.AddRedisLocking("redis:6379");
        #endregion

        #region guide-failover
        builder.Services.AddRedisLocking("redis:6379", options =>
        {
            options.ReplicaAcks = 1;                             // no grant until a replica has it
            options.RestartHoldOff = TimeSpan.FromSeconds(30);   // no grants for 30 s after a failover or a restart
        });
        #endregion

        #region guide-exceptions
        builder.Services.AddEndpointLocking().AddProblemDetails();
        var app = builder.Build();
        app.UseExceptionHandler();
        #endregion
    }

    public static void Connect(IServiceCollection services)
    {
        #region guide-connect
        services.AddRedisLocking("redis.example:6380,ssl=true,password=secret,defaultDatabase=0");      // one server, or a managed one
        services.AddRedisLocking("sentinel1:26379,sentinel2:26379,sentinel3:26379,serviceName=main");   // Sentinel
        services.AddRedisLocking("node1:6379,node2:6379,node3:6379");                                   // Cluster
        services.AddRedisLocking(options => options.Quorum = ["a:6379", "b:6379", "c:6379"]);           // quorum
        services.AddRedisLocking();                                                                     // your registered IConnectionMultiplexer
        #endregion
    }

    public static void Map(WebApplication app)
    {
        #region guide-endpoint-wait
        app.MapPost("/orders/{id}/pay", [Locked("order:{id}", WaitMilliseconds = 5000)] (int id) => PayAsync(id));
        #endregion

        #region guide-one-policy
        app.MapPost("/invoices/{id}/pay", (int id) => PayAsync(id)).RequireIdempotency(new IdempotencyPolicy { KeepFor = TimeSpan.FromHours(1) });
        #endregion

        #region guide-exactly-once
        app.MapPost("/orders/{id}/checkout", [Idempotent, Locked("order:{id}"), Fenced<ShopDb>] (int id, ShopDb db) => PayAsync(id, db));
        #endregion

        #region guide-proceed
        app.MapPost("/import", ImportAsync).RequireLock("import", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });
        #endregion
    }

    #region guide-leader-class
    public sealed class Outbox : ILeaderElectedService
    {
        public async Task ExecuteAsync(ILeadership leadership, CancellationToken ct)
        {
            while (!ct.IsCancellationRequested)   // cancelled when this server no longer leads
                await SendNextMessageAsync(ct);
        }
    }
    #endregion
}
