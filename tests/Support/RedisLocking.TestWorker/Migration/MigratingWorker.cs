using System.Globalization;
using System.Threading.Channels;
using Medallion.Threading;
using StackExchange.Redis;

namespace RedisLocking.TestWorker.Migration;

/// <summary>
/// A server that takes locks in two flows, and fails if it is not their only holder. For each line "work" it writes "worked"
/// after some more locks. At the end of its input it finishes its work and writes "ended".
/// </summary>
internal sealed class MigratingWorker(MigratingServer server, IDatabase database)
{
    private const int Flows = 2;
    private const int RoundsEach = 5;

    // Several locks are taken in one order, as every application must take them.
    private static readonly string[][] Work = [["a"], ["b"], ["a", "b"], ["b", "c"], ["a", "c"]];

    private readonly Channel<string> _rounds = Channel.CreateUnbounded<string>();
    private volatile bool _stops;

    public static async Task RunAsync(string connectionString, Deployment deployment)
    {
        await using var server = await MigratingServer.StartAsync(connectionString, deployment);
        await using var connection = await ConnectionMultiplexer.ConnectAsync(connectionString);
        await new MigratingWorker(server, connection.GetDatabase()).RunAsync();
    }

    private async Task RunAsync()
    {
        var flows = Task.WhenAll(Enumerable.Range(0, Flows).Select(_ => Task.Run(WorkAsync)));
        await Console.Out.WriteLineAsync("ready");
        while (await Console.In.ReadLineAsync() is "work")
        {
            for (var round = 0; round < RoundsEach; round++)
                await await Task.WhenAny(flows, _rounds.Reader.ReadAsync().AsTask());
            await Console.Out.WriteLineAsync("worked");
        }

        _stops = true;
        await flows;
        await Console.Out.WriteLineAsync("ended");
    }

    private async Task WorkAsync()
    {
        while (!_stops)
        {
            var names = Work[Random.Shared.Next(Work.Length)];
            await HoldAsync(names);
            await _rounds.Writer.WriteAsync(names[0]);
        }
    }

    private async Task HoldAsync(ReadOnlyMemory<string> names)
    {
        if (names.IsEmpty)
            return;

        var name = names.Span[0];
        await using var handle = await server.Locks.AcquireLockAsync(name);
        var holders = await database.StringIncrementAsync($"holders:{name}");
        if (holders != 1)
            throw new InvalidOperationException(string.Create(CultureInfo.InvariantCulture, $"'{name}' has {holders} holders."));
        await HoldAsync(names[1..]);
        if (handle.HandleLostToken.IsCancellationRequested)
            throw new InvalidOperationException($"'{name}' was lost.");
        await database.StringDecrementAsync($"holders:{name}");
    }
}
