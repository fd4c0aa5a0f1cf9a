using System.Globalization;

namespace RedisLocking.Optimistic.Tests.History;

/// <summary>A process that changes entries until it's killed. It performs puts, deletes, two-key transactions, and puts with short lifetimes.</summary>
internal static class StoreWriter
{
    public const int KeyCount = 100;

    public static string GetKey(int number) => string.Create(CultureInfo.InvariantCulture, $"{{group:{number % 10}}}:{number}");

    /// <summary>Writes entries indefinitely.</summary>
    /// <param name="arguments">The connection string and the random seed.</param>
    public static async Task RunAsync(string[] arguments)
    {
        var connectionString = arguments[0];
        var seed = int.Parse(arguments[1], CultureInfo.InvariantCulture);
        await using var store = new RedisVersionedStore(
            new RedisStoreOptions { ConnectionString = connectionString, OperationDeadline = TimeSpan.FromSeconds(30) });
        var random = new Random(seed);
        for (var number = 0; ; number++)
        {
            var key = GetKey(random.Next(KeyCount));
            var other = GetKey(random.Next(KeyCount));
            IOp[] changes = random.Next(10) switch
            {
                0 => [Op.Delete(key)],
                1 => [Op.Put(key, number, Lifetime.Of(TimeSpan.FromMilliseconds(random.Next(1, 500))))],
                2 or 3 => [Op.Put(key, number), Op.Put(other, -number)],
                _ => [Op.Put(key, number)],
            };
            await store.Txn().Then(changes).CommitAsync();
            await Task.Delay(random.Next(4));
        }
    }
}
