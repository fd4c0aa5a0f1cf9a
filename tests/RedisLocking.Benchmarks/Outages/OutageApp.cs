using System.Collections.Concurrent;
using Medallion.Threading.Redis;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Optimistic;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Outages;

/// <summary>Hosts the application that the outage scenario measures. Orders are the traffic, and payments and leases span the fault.</summary>
internal static class OutageApp
{
    public const string Verb = "outage-app";
    public const string Orders = "/orders";
    public const string Payments = "/payments";

    /// <summary>Returns the lock name of an order, which also determines its hash slot.</summary>
    public static string GetOrderName(int id) => $"order:{id}";

    public static async Task RunAsync(Workload workload, string[] arguments)
    {
        var builder = WebApplication.CreateBuilder(arguments);
        AddServices(builder, workload);
        await using var app = builder.Build();
        app.MapGet("/healthz", () => "ok");
        if (workload is Workload.Peer)
            MapPeerEndpoints(app);
        else
            MapLibraryEndpoints(app, workload);
        await app.RunAsync();
    }

    private static void AddServices(WebApplicationBuilder builder, Workload workload)
    {
        // The peer also registers the library. Its startup loads assemblies that only other scenarios use, which would skew the memory comparison.
        builder.AddRedisLocks(workload is Workload.Multiplexer ? null : "Redis");
        builder.Services.AddMediatR(configuration => configuration.RegisterServicesFromAssemblyContaining<Micro.Requests>());

        var redis = builder.Configuration.GetConnectionString("Redis")!;
        if (workload is Workload.Multiplexer or Workload.Peer)
            builder.Services.AddSingleton<IConnectionMultiplexer>(_ => ConnectionMultiplexer.Connect($"{redis},abortConnect=false"));
        if (workload is Workload.Store)
            builder.Services.AddRedisOptimisticStore(redis).AddVersionedStoreExceptionHandler().AddProblemDetails();
    }

    private static void MapLibraryEndpoints(WebApplication app, Workload workload)
    {
        if (workload is Workload.Store)
            app.UseExceptionHandler();
        MapOrders(app, workload);
        MapPayments(app);
        MapLeases(app, async name =>
        {
            var lease = await app.Services.GetRequiredService<ILockProvider>().Mutex(name).AcquireAsync(TimeSpan.FromSeconds(10));
            return async () => !lease.Lost.IsCancellationRequested && await lease.ReleaseAsync();
        });
    }

    private static void MapPeerEndpoints(WebApplication app)
    {
        var database = app.Services.GetRequiredService<IConnectionMultiplexer>().GetDatabase();
        app.MapPost(Orders + "/{id}", async (int id) =>
        {
            try
            {
                await using var handle = await new RedisDistributedLock(GetOrderName(id), database).TryAcquireAsync();
                return handle is null ? Results.Conflict() : Results.Text("ok");
            }
            catch (Exception failure) when (failure is RedisException or TimeoutException or AggregateException)
            {
                return Results.StatusCode(StatusCodes.Status503ServiceUnavailable);
            }
        });
        MapLeases(app, async name =>
        {
            var handle = await new RedisDistributedLock(name, database).AcquireAsync();
            var lost = handle.HandleLostToken;
            return async () =>
            {
                await using (handle)
                    return !lost.IsCancellationRequested && await database.KeyExistsAsync(name);
            };
        });
    }

    private static void MapOrders(WebApplication app, Workload workload)
    {
        var recordRun = MapRunCounts(app, Orders);
        Delegate handler = workload switch
        {
            Workload.Locked or Workload.Multiplexer => [Locked("order:{id}")] (int id) => "ok",
            Workload.Idempotent => [Idempotent] (int id) => recordRun(id),
            Workload.MediatR => (int id, ISender sender, CancellationToken aborted) => sender.Send(new Micro.Requests.Locked(id), aborted),
            Workload.Store => WriteOrderAsync,
            _ => throw new ArgumentOutOfRangeException(nameof(workload)),
        };
        app.MapPost(Orders + "/{id}", handler);
    }

    private static async Task WriteOrderAsync(int id, IVersionedStore store, CancellationToken aborted) =>
        await store.PutAsync($"{{{GetOrderName(id)}}}", id, aborted);

    // The handlers wait for a signal, so that they always start before the fault and return during the outage.
    private static void MapPayments(WebApplication app)
    {
        var recordRun = MapRunCounts(app, Payments);
        var completion = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        app.MapPost(Payments + "/complete", () => completion.TrySetResult());
        app.MapPost(Payments + "/{id}", [Idempotent] async (int id) =>
        {
            var run = recordRun(id);
            await completion.Task;
            return run;
        });
    }

    // Publishes how often a handler has run for each ID, and returns the function that records a run.
    private static Func<int, int> MapRunCounts(WebApplication app, string route)
    {
        var runs = new ConcurrentDictionary<int, int>();
        app.MapGet(route, () => runs);
        return id => runs.AddOrUpdate(id, 1, (_, count) => count + 1);
    }

    // The routes and status codes match the lock service, so that one client can hold leases in both.
    private static void MapLeases(WebApplication app, Func<string, Task<ReleaseLease>> acquire)
    {
        var leases = new ConcurrentDictionary<string, ReleaseLease>();
        app.MapPost("/v1/locks/{name}", async (string name) =>
        {
            leases[name] = await acquire(name);
            return Results.Created($"/v1/leases/{name}", value: null);
        });
        app.MapDelete("/v1/leases/{name}", async (string name) =>
        {
            var wasHeld = await leases[name]();
            return wasHeld ? Results.NoContent() : Results.StatusCode(StatusCodes.Status410Gone);
        });
    }

    // Returns whether the lease was still held.
    private delegate Task<bool> ReleaseLease();
}
