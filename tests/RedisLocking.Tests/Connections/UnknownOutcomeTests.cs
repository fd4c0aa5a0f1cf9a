using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Connections;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;
using RedisLocking.Tests.DetachedLeases;
using RedisLocking.Tests.Waiting;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Connections;

/// <summary>Tests calls whose script has run, but that the client then cancels or fails with an unexpected exception.</summary>
[Tier.Redis]
public sealed class UnknownOutcomeTests : LostReplyTestBase
{
    private int _failuresLeft;

    public static MatrixTheoryData<string, bool> KindsAndErrors => new(["mutex", "writer"], [true, false]);

    [Theory]
    [MemberData(nameof(KindsAndErrors))]
    public async Task An_acquire_that_the_client_fails_after_it_ran_gets_its_lock(string kind, bool cancels)
    {
        await using var client = await ConnectAsync();
        await using var locks = Open(client, cancels, deadline: TimeSpan.FromSeconds(30));
        _failuresLeft = 3;

        var lease = await locks.LockAs(kind, "job").AcquireAsync(TimeSpan.Zero).WithPatience();

        (await lease.ReleaseAsync().WithPatience()).ShouldBeTrue();
        (await Server.KeysAsync()).ShouldBe(["locks:token"]);
    }

    [Theory]
    [MemberData(nameof(KindsAndErrors))]
    public async Task A_wait_ends_whatever_the_client_throws(string kind, bool cancels)
    {
        await using var client = await ConnectAsync();
        await using var locks = Open(client, cancels, deadline: TimeSpan.FromSeconds(1));
        await using var holder = await Peer.Locks.LockAs(kind, "job").AcquireAsync(TimeSpan.Zero).WithPatience();
        _failuresLeft = int.MaxValue;

        await Should.ThrowAsync<LockUnavailableException>(() => locks.LockAs(kind, "job").TryAcquireAsync(TimeSpan.FromSeconds(2)).WithPatience());

        _failuresLeft = 0;
        await holder.DisposeAsync();
        await using var next = await locks.LockAs(kind, "job").AcquireAsync(Ttl).WithPatience();
    }

    [Fact]
    public async Task Nothing_is_sent_after_its_deadline()
    {
        await using var client = await ConnectAsync();
        var clock = new MonotonicClock(new ManualTime());
        var sent = 0;
        var counted = UnreliableClient.Around(client, answer =>
        {
            sent++;
            return answer;
        });
        await using var connection = RedisConnection.Of(counted, clock, NullLogger.Instance);
        await connection.OpenAsync();
        var runner = new ScriptRunner(connection, new KeySpace("locks"), clock);

        var failure = await Should.ThrowAsync<StoreFailure>(() => runner.RunAsync(MutexScripts.All.Check, _ => ["locks:{job}"], ["id"], deadline: clock.Now));

        failure.MayHaveRun.ShouldBeFalse();
        sent.ShouldBe(0);
    }

    [Fact]
    [Tier.System]
    public async Task The_spare_client_is_replaced_with_the_first()
    {
        await using var network = TcpProxy.Start(Server.Port);
        await using var connection = RedisConnection.To(network.Endpoint, new MonotonicClock(TimeProvider.System), NullLogger.Instance);
        await connection.OpenAsync().WithPatience();
        await Eventually.BecomesTrueAsync(() => connection.Spare!.Connected is not null, "the spare client is connected");
        var silent = connection.Spare!.Connected;

        network.FreezeConnections();
        connection.OnUnanswered();

        await Eventually.BecomesTrueAsync(() => connection.Spare.Connected is { } spare && spare != silent, "there is another spare client");
    }

    private Task<ConnectionMultiplexer> ConnectAsync() => ConnectionMultiplexer.ConnectAsync($"{Server.Endpoint},connectTimeout=60000,asyncTimeout=60000");

    private RedisLockProvider Open(IConnectionMultiplexer client, bool cancels, TimeSpan deadline) => new(
        UnreliableClient.Around(client, async call =>
        {
            var answer = await call;
            if (Interlocked.Decrement(ref _failuresLeft) < 0)
                return answer;
            throw cancels ? new TaskCanceledException() : new InvalidOperationException("Reading is not allowed after reader was completed.");
        }),
        new RedisLockOptions { Ttl = Ttl, OperationDeadline = deadline });
}
