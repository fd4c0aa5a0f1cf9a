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
    public async Task Acquisition_succeeds_if_the_client_fails_the_call_after_the_script_ran(string kind, bool isCanceled)
    {
        await using var client = await ConnectAsync();
        await using var locks = Open(client, isCanceled, deadline: TimeSpan.FromSeconds(30));
        _failuresLeft = 3;

        var lease = await locks.CreateLock(kind, "job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();

        (await lease.ReleaseAsync().WithTestTimeout()).ShouldBeTrue();
        (await Server.GetKeysAsync()).ShouldBe(["locks:token"]);
    }

    [Theory]
    [Tier.System]
    [MemberData(nameof(KindsAndErrors))]
    public async Task Wait_fails_as_unavailable_for_any_client_exception(string kind, bool isCanceled)
    {
        await using var client = await ConnectAsync();
        await using var locks = Open(client, isCanceled, deadline: TimeSpan.FromSeconds(1));
        await using var holder = await Peer.Locks.CreateLock(kind, "job").AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        _failuresLeft = int.MaxValue;

        await Should.ThrowAsync<LockUnavailableException>(() => locks.CreateLock(kind, "job").TryAcquireAsync(TimeSpan.FromSeconds(2)).WithTestTimeout());

        _failuresLeft = 0;
        await holder.DisposeAsync();
        await using var next = await locks.CreateLock(kind, "job").AcquireAsync(Ttl).WithTestTimeout();
    }

    [Fact]
    public async Task Call_is_not_sent_after_its_deadline()
    {
        await using var client = await ConnectAsync();
        var clock = new MonotonicClock(new ManualTime());
        var sent = 0;
        var countingClient = UnreliableClient.Intercept(client, reply =>
        {
            sent++;
            return reply;
        });
        await using var connection = RedisConnection.FromClient(countingClient, clock, NullLogger.Instance);
        await connection.OpenAsync();
        var runner = new ScriptRunner(connection, new KeySpace("locks"), clock);

        var failure = await Should.ThrowAsync<StoreFailure>(
            () => runner.RunAsync(MutexScripts.Default.Check, _ => ["locks:{job}"], ["id"], deadline: clock.Now));

        failure.MayHaveRun.ShouldBeFalse();
        sent.ShouldBe(0);
    }

    [Fact]
    [Tier.System]
    public async Task Spare_client_is_replaced_together_with_the_main_client()
    {
        await using var network = TcpProxy.Start(Server.Port);
        await using var connection = RedisConnection.Create(network.Endpoint, new MonotonicClock(TimeProvider.System), NullLogger.Instance);
        await connection.OpenAsync().WithTestTimeout();
        await Eventually.BecomesTrueAsync(() => connection.Spare!.ConnectedClient is not null, "the spare client is connected");
        var frozenSpare = connection.Spare!.ConnectedClient;

        network.FreezeConnections();
        connection.OnNoReply();

        await Eventually.BecomesTrueAsync(() => connection.Spare.ConnectedClient is { } spare && spare != frozenSpare, "there is another spare client");
    }

    private Task<ConnectionMultiplexer> ConnectAsync() => ConnectionMultiplexer.ConnectAsync($"{Server.Endpoint},connectTimeout=60000,asyncTimeout=60000");

    private RedisLockProvider Open(IConnectionMultiplexer client, bool isCanceled, TimeSpan deadline) => new(
        UnreliableClient.Intercept(client, async call =>
        {
            var reply = await call;
            var shouldFail = Interlocked.Decrement(ref _failuresLeft) >= 0;
            if (!shouldFail)
                return reply;
            throw isCanceled ? new TaskCanceledException() : new InvalidOperationException("Reading is not allowed after reader was completed.");
        }),
        new RedisLockOptions { Ttl = Ttl, OperationDeadline = deadline });
}
