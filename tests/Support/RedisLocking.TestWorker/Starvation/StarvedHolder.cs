using System.Globalization;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Starvation;

/// <summary>
/// Holds locks while every thread of the thread pool is blocked. Says ready when it has them, and waits for a line. Then it says blocked,
/// <c>lost NAME TIMESTAMP</c> as soon as a token says so, and ended.
/// </summary>
/// <remarks>
/// The locks are <c>kept</c>, <c>limited</c> with a MaxHold, <c>run</c> under RunAsync, whose token counts, and <c>one</c> and <c>two</c>, which are
/// held together as <c>both</c>.
/// </remarks>
internal static class StarvedHolder
{
    // On a busy machine a process that has just started may need many times the usual deadline for its first call.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <param name="redis">HOST:PORT.</param>
    /// <param name="client"><c>own</c>: the provider makes its client. <c>given</c>: it is given one.</param>
    /// <param name="ttl">Of the leases.</param>
    /// <param name="length">How long the threads are blocked.</param>
    public static async Task RunAsync(string redis, string client, TimeSpan ttl, TimeSpan length)
    {
        using var given = client == "given" ? await ConnectionMultiplexer.ConnectAsync(redis) : null;
        await using var locks = given is null
            ? new RedisLockProvider(new RedisLockOptions { ConnectionString = redis, Ttl = ttl, OperationDeadline = Patience })
            : new RedisLockProvider(given, new RedisLockOptions { Ttl = ttl, OperationDeadline = Patience });
        await using var kept = await locks.Mutex("kept").AcquireAsync(TimeSpan.Zero);
        await using var limited = await locks.Mutex("limited", new LeaseOptions { MaxHold = ttl * 1.5 }).AcquireAsync(TimeSpan.Zero);
        await using var both = await locks.AllOf("one", "two").AcquireAsync(TimeSpan.Zero);
        try
        {
            await locks.Mutex("run").RunAsync((_, stop) => WatchAsync(
                new() { ["kept"] = kept.Lost, ["limited"] = limited.Lost, ["both"] = both.Lost, ["run"] = stop }, length));
        }
        catch (LockLostException)
        {
            // It said so.
        }

        await Console.Out.WriteLineAsync("ended");
    }

    private static Task WatchAsync(Dictionary<string, CancellationToken> tokens, TimeSpan length)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            Console.WriteLine("ready");
            Console.ReadLine();
            using (new BlockedPool())
                Watch(tokens, length);
            ended.SetResult();
        }).Start();
        return ended.Task;
    }

    private static void Watch(Dictionary<string, CancellationToken> tokens, TimeSpan length)
    {
        Console.WriteLine("blocked");
        for (var began = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(began) < length; Thread.Sleep(1))
        {
            foreach (var (name, token) in tokens)
            {
                if (!token.IsCancellationRequested)
                    continue;
                tokens.Remove(name);
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"lost {name} {TimeProvider.System.GetTimestamp()}"));
            }
        }
    }
}
