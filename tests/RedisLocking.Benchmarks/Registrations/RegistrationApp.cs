using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Benchmarks.Conflicts;
using RedisLocking.Benchmarks.Harness;

namespace RedisLocking.Benchmarks.Registrations;

/// <summary>Hosts the README's registration with one kind of lock. Each application has a separate database.</summary>
internal sealed class RegistrationApp(WebApplication app) : IAsyncDisposable
{
    public Uri Address { get; } = new(app.Urls.Single());

    public static string GetDatabaseName(RegistrationGuard guard) => $"shop_{guard}";

    public static Task<RegistrationApp> StartAsync(RegistrationGuard guard, RegistrationDatabase database, RedisClient redis, string keyPrefix) =>
        StartAsync(guard, options => database.Configure(options, GetDatabaseName(guard)), redis, keyPrefix);

    public static async Task<RegistrationApp> StartAsync(
        RegistrationGuard guard, Action<DbContextOptionsBuilder> configureDatabase, RedisClient redis, string keyPrefix)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddDbContext<ShopDb>(configureDatabase);
        builder.Services.AddMediatR(configuration => configuration
            .RegisterServicesFromAssemblyContaining<RegistrationApp>()
            .AddBehavior<IPipelineBehavior<AddUser, bool>, TransactionBehavior<AddUser>>()
            .AddBehavior<IPipelineBehavior<LockedAddUser, bool>, TransactionBehavior<LockedAddUser>>());

        var hasFence = guard is RegistrationGuard.LockedWithFence or RegistrationGuard.IdempotentWithFence or RegistrationGuard.FenceOnly;
        var usesLibrary = hasFence || guard is RegistrationGuard.Locked or RegistrationGuard.Idempotent;
        if (usesLibrary)
            AddLocks(builder, redis.Endpoint, keyPrefix);
        if (hasFence)
            builder.AddFence<ShopDb>();

        var app = builder.Build();
        await using (var scope = app.Services.CreateAsyncScope())
            await CreateDatabaseAsync(scope.ServiceProvider.GetRequiredService<ShopDb>(), guard);

        MapEndpoints(app, guard, new ManualLock(guard, redis.Database, keyPrefix));
        await app.StartAsync();
        return new RegistrationApp(app);
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
    }

    private static async Task CreateDatabaseAsync(ShopDb db, RegistrationGuard guard)
    {
        var isCreated = await db.Database.EnsureCreatedAsync();
        var needsUniqueIndex = guard is RegistrationGuard.UniqueIndex or RegistrationGuard.InsertOnConflict;
        if (isCreated && needsUniqueIndex)
            await db.Database.ExecuteSqlAsync($"""DROP INDEX "IX_Users_Email"; CREATE UNIQUE INDEX ON "Users" ("Email")""");
    }

    private static void MapEndpoints(WebApplication app, RegistrationGuard guard, ManualLock manualLock)
    {
        switch (guard)
        {
            case RegistrationGuard.Locked or RegistrationGuard.LockedWithFence:
                RegistrationEndpoints.MapWithAttributes(app);
                ConflictEndpoints.MapWithAttributes(app);
                break;
            case RegistrationGuard.Idempotent or RegistrationGuard.IdempotentWithFence:
                RegistrationEndpoints.MapIdempotentInsert(app);
                break;
            case RegistrationGuard.FenceOnly:
                RegistrationEndpoints.MapInsert(app);
                break;
            default:
                RegistrationEndpoints.MapWithManualLock(app, manualLock);
                ConflictEndpoints.MapWithManualLock(app, guard, manualLock);
                break;
        }
    }

    // As in the README, the library creates its connection from a connection string.
    private static void AddLocks(WebApplicationBuilder builder, string redis, string keyPrefix)
    {
        builder.Configuration["ConnectionStrings:Redis"] = redis;
        builder.AddRedisLocks(configure: options =>
        {
            options.KeyPrefix = keyPrefix;
            options.OperationDeadline = RedisClient.Deadline;
        });
    }
}
