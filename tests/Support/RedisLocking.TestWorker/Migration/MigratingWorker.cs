using System.Globalization;
using System.Threading.Channels;
using Medallion.Threading;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Migration;

/// <summary>
/// Acquires locks in two concurrent loops, and fails if it detects a second holder. For each input line "work", it writes "worked" after five
/// more rounds. After any other input, it completes the current rounds and writes "ended".
/// </summary>
internal sealed class MigratingWorker(MigratingInstance instance, IDatabase database)
{
    private const int Flows = 2;
    private const int RoundsPerRequest = 5;

    // Each round acquires one of these sets of locks. All sets use the same order, to avoid deadlocks.
    private static readonly string[][] LockSets = [["a"], ["b"], ["a", "b"], ["b", "c"], ["a", "c"]];

    private readonly Channel<string> _rounds = Channel.CreateUnbounded<string>();
    private volatile bool _isStopping;

    public static async Task RunAsync(string connectionString, Deployment deployment)
    {
        await using var instance = await MigratingInstance.StartAsync(connectionString, deployment);
        await using var connection = await ConnectionMultiplexer.ConnectAsync(connectionString);
        await new MigratingWorker(instance, connection.GetDatabase()).RunAsync();
    }

    private async Task RunAsync()
    {
        var flows = Task.WhenAll(Enumerable.Range(0, Flows).Select(_ => Task.Run(WorkAsync)));
        await Console.Out.WriteLineAsync("ready");
        while (await Console.In.ReadLineAsync() is "work")
        {
            for (var round = 0; round < RoundsPerRequest; round++)
            {
                // Awaiting the first task that completes also propagates a failure of the loops.
                var completed = await Task.WhenAny(flows, _rounds.Reader.ReadAsync().AsTask());
                await completed;
            }

            await Console.Out.WriteLineAsync("worked");
        }

        _isStopping = true;
        await flows;
        await Console.Out.WriteLineAsync("ended");
    }

    private async Task WorkAsync()
    {
        while (!_isStopping)
        {
            var names = LockSets[Random.Shared.Next(LockSets.Length)];
            await HoldAsync(names);
            await _rounds.Writer.WriteAsync(names[0]);
        }
    }

    // Acquires the first lock, and recursively acquires the others while holding it.
    private async Task HoldAsync(ReadOnlyMemory<string> names)
    {
        if (names.IsEmpty)
            return;

        var name = names.Span[0];
        await using var handle = await instance.Locks.AcquireLockAsync(name);
        var holders = await database.StringIncrementAsync($"holders:{name}");
        if (holders != 1)
            throw new InvalidOperationException(string.Create(CultureInfo.InvariantCulture, $"'{name}' has {holders} holders."));
        await HoldAsync(names[1..]);
        if (handle.HandleLostToken.IsCancellationRequested)
            throw new InvalidOperationException($"'{name}' was lost.");
        await database.StringDecrementAsync($"holders:{name}");
    }
}
