using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Connections;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Scripting;

/// <summary>
/// Verifies that the reply to a renewal needs no thread pool thread, which depends on the version of the Redis client. <c>BlockedThreadPoolTests</c>
/// verifies the effect on leases in a separate process.
/// </summary>
[Tier.Redis]
public sealed class ReaderThreadTests
{
    [Fact]
    public async Task Reply_to_a_background_script_is_received_without_the_thread_pool()
    {
        await using var server = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(server.Port);
        var clock = new MonotonicClock(new ManualTime());
        await using var connection = RedisConnection.Create($"{network.Endpoint},connectTimeout=60000", clock, NullLogger.Instance, needsSpare: false);
        var client = await connection.OpenAsync().WithTestTimeout();
        var runner = new ScriptRunner(connection, new KeySpace("locks"), clock);
        var evaluation = new ScriptEvaluation(runner, client, MutexScripts.Default.Check, ["locks:{job}"], ["id"]);

        // Hold the reply until the continuation is attached, because a completed call would continue on the test's thread.
        network.HoldReplies();
        var usedThreadPool = ReceiveAsync();
        network.PassReplies();

        (await usedThreadPool.WithTestTimeout()).ShouldBeFalse();

        async Task<bool> ReceiveAsync()
        {
            await evaluation.ReceiveAsync(onReader: true, deadline: TimeSpan.MaxValue).ConfigureAwait(false);
            return Thread.CurrentThread.IsThreadPoolThread;
        }
    }
}
