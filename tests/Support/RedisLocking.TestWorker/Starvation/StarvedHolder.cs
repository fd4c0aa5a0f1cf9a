using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Starvation;

/// <summary>
/// Holds locks while every thread pool thread is blocked. It prints <c>ready</c> after acquiring the locks, and waits for an input line. It then
/// prints <c>blocked</c>, a <see cref="LossReport"/> for each canceled token, and finally <c>ended</c>.
/// </summary>
/// <remarks>
/// The locks are <c>kept</c>, <c>limited</c> (with MaxHold), <c>run</c> (observed through the RunAsync cancellation token), and <c>one</c> and
/// <c>two</c>, which are acquired together and reported as <c>both</c>.
/// </remarks>
internal static class StarvedHolder
{
    // On a busy machine, the first call of a new process can take much longer than the default deadline.
    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(30);

    /// <summary>Acquires the locks and reports their loss.</summary>
    /// <param name="redis">The endpoint, as HOST:PORT.</param>
    /// <param name="client"><c>own</c> if the provider creates its client, or <c>given</c> if a client is passed to it.</param>
    /// <param name="ttl">The lease TTL.</param>
    /// <param name="duration">How long the threads are blocked.</param>
    public static async Task RunAsync(string redis, string client, TimeSpan ttl, TimeSpan duration)
    {
        using var given = client == "given" ? await ConnectionMultiplexer.ConnectAsync(redis) : null;
        await using var locks = given is null
            ? new RedisLockProvider(new RedisLockOptions { ConnectionString = redis, Ttl = ttl, OperationDeadline = CallDeadline })
            : new RedisLockProvider(given, new RedisLockOptions { Ttl = ttl, OperationDeadline = CallDeadline });
        await using var kept = await locks.Mutex("kept").AcquireAsync(TimeSpan.Zero);
        await using var limited = await locks.Mutex("limited", new LeaseOptions { MaxHold = ttl * 1.5 }).AcquireAsync(TimeSpan.Zero);
        await using var both = await locks.AllOf("one", "two").AcquireAsync(TimeSpan.Zero);
        try
        {
            await locks.Mutex("run").RunAsync((_, stop) => WatchAsync(
                new() { ["kept"] = kept.Lost, ["limited"] = limited.Lost, ["both"] = both.Lost, ["run"] = stop }, duration));
        }
        catch (LockLostException)
        {
            // The loss has already been reported.
        }

        await Console.Out.WriteLineAsync("ended");
    }

    private static Task WatchAsync(Dictionary<string, CancellationToken> tokens, TimeSpan duration)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            Console.WriteLine("ready");
            Console.ReadLine();
            using (new BlockedPool())
                Watch(tokens, duration);
            ended.SetResult();
        }).Start();
        return ended.Task;
    }

    private static void Watch(Dictionary<string, CancellationToken> tokens, TimeSpan duration)
    {
        using var pauses = new PauseDetector();
        Console.WriteLine("blocked");
        var started = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(started) < duration)
        {
            foreach (var (name, token) in tokens)
            {
                if (!token.IsCancellationRequested)
                    continue;
                tokens.Remove(name);
                LossReport.Print(name, pauses);
            }

            Thread.Sleep(1);
        }
    }
}
