using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using RedisLocking.TestWorker;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests readers and writers in eight processes.</summary>
[Tier.System]
public sealed class ReadersAndWritersInProcessesTests(ITestOutputHelper output)
{
    private const string Key = "locks:{catalog}";
    private const int Processes = 8;
    private const int TasksPerProcess = 4;

    private static readonly TimeSpan RunDuration = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Sixty_four_readers_hold_concurrently_and_a_writer_precedes_later_readers()
    {
        await using var server = await RedisServer.StartAsync();
        await using var peer = await Peer.OpenAsync(server);
        var workers = await Task.WhenAll(Enumerable.Range(0, Processes).Select(_ => WorkerProcess.StartAsync(server)));
        try
        {
            // The command is "acquire NAME WAIT_MS TTL_MS KIND COUNT", so each process acquires eight read leases.
            await SendToAllAsync(workers, "acquire catalog 0 60000 read 8");
            var firstReaderTokens = await Task.WhenAll(workers.Select(worker => ReadValuesAsync(worker, "granted ", times: 8)));
            (await server.GetHoldersAsync(Key)).Count.ShouldBe(64);

            var writing = peer.Locks.WriteLock("catalog").AcquireAsync(TimeSpan.FromMinutes(5)).AsTask();
            await server.UntilQueuedAsync(Key);
            await SendToAllAsync(workers, "acquire catalog 300000 60000 read");
            await server.UntilQueuedAsync(Key, entries: 1 + Processes);
            writing.IsCompleted.ShouldBeFalse();
            await SendToAllAsync(workers, "release");
            var writer = await writing.WithTestTimeout();

            (await server.GetHoldersAsync(Key)).ShouldBe([writer.LeaseId]);
            firstReaderTokens.SelectMany(tokens => tokens).ShouldAllBe(token => FencingToken.Parse(token, provider: null) < writer.FencingToken);
            await writer.DisposeAsync();
            var laterReaderTokens = await Task.WhenAll(workers.Select(ReadTokenAmongReleasesAsync));
            laterReaderTokens.ShouldAllBe(token => token > writer.FencingToken);
            (await server.GetHoldersAsync(Key)).Count.ShouldBe(Processes);
        }
        finally
        {
            await Task.WhenAll(workers.Select(worker => worker.DisposeAsync().AsTask()));
        }
    }

    [Fact]
    public async Task Mixed_workload_keeps_writers_exclusive_and_tokens_increasing_without_starvation()
    {
        await using var server = await RedisServer.StartAsync();
        var processes = await Task.WhenAll(Enumerable.Range(0, Processes).Select(_ => WorkerProcess.StartAsync(server)));
        var workers = await Task.WhenAll(
            processes.Select((process, index) =>
                LoopingWorker.StartLoopAsync(process, "rw:catalog", seed: index * 100, TasksPerProcess, RunDuration, HoldTime, Ttl)));
        try
        {
            var histories = await Task.WhenAll(workers.Select(worker => worker.GetHistoryAsync()));

            var leases = histories.SelectMany(history => history).ToArray();
            leases.ShouldBeExclusive(held => held.IsWriter);
            leases.ShouldHaveIncreasingTokens();
            histories.ShouldAllBe(history => history.Count >= TasksPerProcess);
            ShouldNotStarve(leases);
            var readers = leases.Where(held => !held.IsWriter).ToArray();
            var maxWait = leases.Max(held => held.Waited);
            output.WriteLine($"{leases.Length - readers.Length} writers, {readers.Length} readers, {readers.GetMaxConcurrentHolders()} concurrently");
            output.WriteLine($"longest wait {maxWait.TotalMilliseconds:0} ms");
            await server.UntilNothingIsLeftAsync();
        }
        finally
        {
            await Task.WhenAll(workers.Select(worker => worker.DisposeAsync().AsTask()));
        }
    }

    // Regardless of machine speed, a starved kind either has no lease in one half of the run or waits many times longer than the other kind.
    private static void ShouldNotStarve(IReadOnlyCollection<LeaseInterval> leases)
    {
        var readers = leases.Where(held => !held.IsWriter).ToArray();
        var writers = leases.Where(held => held.IsWriter).ToArray();
        var middle = leases.Min(held => held.From) / 2 + leases.Max(held => held.From) / 2;
        foreach (var kind in (LeaseInterval[][])[readers, writers])
        {
            kind.ShouldContain(held => held.From < middle);
            kind.ShouldContain(held => held.From > middle);
        }

        GetMedianWait(writers).ShouldBeLessThan(10 * GetMedianWait(readers));
        GetMedianWait(readers).ShouldBeLessThan(10 * GetMedianWait(writers));
    }

    private static TimeSpan GetMedianWait(LeaseInterval[] kind) => kind.Select(held => held.Waited).Order().ElementAt(kind.Length / 2);

    private static Task SendToAllAsync(WorkerProcess[] workers, string command) => Task.WhenAll(workers.Select(worker => worker.SendAsync(command)));

    // After the writer releases, a reader can acquire the lock before its process has received the replies to all its own releases.
    private static async Task<FencingToken> ReadTokenAmongReleasesAsync(WorkerProcess worker)
    {
        var lines = new List<string>();
        const int Releases = 8;
        while (lines.Count < Releases + 1)
            lines.Add(await worker.NextLineAsync());
        lines.Count(line => line.StartsWith("released ", StringComparison.Ordinal)).ShouldBe(Releases);
        var granted = lines.Where(line => line.StartsWith("granted ", StringComparison.Ordinal)).ShouldHaveSingleItem();
        return FencingToken.Parse(granted["granted ".Length..], provider: null);
    }

    private static async Task<IReadOnlyList<string>> ReadValuesAsync(WorkerProcess worker, string prefix, int times = 1)
    {
        var values = new List<string>();
        while (values.Count < times)
        {
            var line = await worker.NextLineAsync();
            line.ShouldStartWith(prefix);
            values.Add(line[prefix.Length..]);
        }

        return values;
    }
}
