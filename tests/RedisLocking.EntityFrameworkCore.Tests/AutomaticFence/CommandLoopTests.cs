using MediatR;
using RedisLocking.Testing;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests an import that sends many locked commands in one scope, and saves their changes afterward.</summary>
[Tier.Unit]
public sealed class CommandLoopTests(Databases databases)
{
    [Fact]
    public async Task Cleared_entities_can_be_collected_while_a_loop_of_commands_continues()
    {
        const int BatchSize = 20;

        // The caches of EF Core can still refer to a few entities.
        const int MaxRetained = 5;
        var database = await databases.GetForClassAsync(Provider.Sqlite, GetType(), database => new OrderDb(database.Options<OrderDb>().Options));
        await using var locks = new TestLocks();
        var registrations = new ServiceCollection().AddLogging().AddRedisLocks().AddTestLocking(locks)
            .AddDbContext<OrderDb>(database.Configure).AddFence<OrderDb>();
        await using var services = ScriptedRequest.AddTo(registrations).BuildServiceProvider(validateScopes: true);
        await using var scope = services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<OrderDb>();
        var sender = scope.ServiceProvider.GetRequiredService<ISender>();
        List<WeakReference> customers = [];

        await ImportBatchAsync();
        db.ChangeTracker.Clear();
        await ImportBatchAsync();
        GC.Collect();

        customers.Count.ShouldBe(2 * BatchSize);
        customers.Take(BatchSize).Count(customer => customer.IsAlive).ShouldBeLessThanOrEqualTo(MaxRetained);

        async Task ImportBatchAsync()
        {
            for (var command = 0; command < BatchSize; command++)
            {
                await sender.Send(new ScriptedRequest($"customer:{customers.Count}", AddCustomerAsync));
                await db.SaveChangesAsync();
            }
        }

        async Task AddCustomerAsync()
        {
            await db.Orders.AnyAsync();
            var customer = new OrderDb.Customer();
            db.Add(customer);
            customers.Add(new WeakReference(customer));
        }
    }
}
