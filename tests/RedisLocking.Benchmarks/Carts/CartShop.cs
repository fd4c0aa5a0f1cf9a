using MediatR;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using RedisLocking.Benchmarks.Harness;
using RedisLocking.Benchmarks.Participants;
using StackExchange.Redis;

namespace RedisLocking.Benchmarks.Carts;

/// <summary>Hosts a MediatR application that places orders while it holds a lock for each product.</summary>
internal sealed class CartShop(IHost host, CartSetup setup) : IAsyncDisposable
{
    public static async Task<CartShop> StartAsync(RedisClient redis, string keyPrefix, CartSetup setup)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton<IConnectionMultiplexer>(redis.Connection);
        builder.AddRedisLocks(connectionName: null, options =>
        {
            options.KeyPrefix = keyPrefix;
            options.OperationDeadline = RedisClient.Deadline;
        });
        builder.Services.AddSingleton(new DistributedLockParticipant(redis.Database, keyPrefix, LockKind.Mutex, hasShortPauses: true));
        builder.Services.AddMediatR(configuration => configuration.RegisterServicesFromAssemblyContaining<CartShop>());
        if (setup.Database is { } database)
            builder.Services.AddDbContextPool<CartDb>(options => options.UseNpgsql(database));
        if (setup.HasFence)
            builder.AddFence<CartDb>();

        var host = builder.Build();
        await host.StartAsync();
        return new CartShop(host, setup);
    }

    /// <summary>Sends an order in a new scope, as a request would.</summary>
    /// <param name="productIds">The distinct products.</param>
    /// <param name="work">Simulates the work under the locks.</param>
    /// <param name="cancellationToken">A token that cancels the wait for the locks.</param>
    public async Task<CartHold> OrderAsync(int[] productIds, Func<Task> work, CancellationToken cancellationToken)
    {
        await using var scope = host.Services.CreateAsyncScope();
        IRequest<CartHold> order = setup.UsesPeer ? new PeerOrder(productIds, work) : new LockedOrder(productIds, work);
        return await scope.ServiceProvider.GetRequiredService<ISender>().Send(order, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }
}

/// <summary>Specifies how a <see cref="CartShop"/> locks and stores its products.</summary>
/// <param name="UsesPeer">Whether the handler acquires the locks with DistributedLock, instead of relying on <c>[Locked]</c>.</param>
/// <param name="Database">The PostgreSQL connection string, or null if the handler uses no database.</param>
/// <param name="HasFence">Whether the application calls <c>AddFence</c>.</param>
internal sealed record CartSetup(bool UsesPeer, string? Database, bool HasFence = false);
