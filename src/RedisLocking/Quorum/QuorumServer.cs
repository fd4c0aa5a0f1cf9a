using RedisLocking.Connections;
using RedisLocking.Core.Locks;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.Waiting;
using StackExchange.Redis;

namespace RedisLocking.Quorum;

/// <summary>
/// Represents one server of a quorum, with its connection and call queues. A server votes (grants locks) only while it's a member of the quorum. A
/// server that is new or was restarted normally becomes a member after a waiting period, the hold-off.
/// </summary>
internal sealed class QuorumServer
{
    private readonly TimeSpan _operationDeadline;

    public QuorumServer(string name, RedisConnection connection, KeySpace keys, LeaseHost host, TimeSpan operationDeadline)
    {
        _operationDeadline = operationDeadline;
        Name = name;
        Connection = connection;
        Runner = new ScriptRunner(connection, keys, host.Clock) { ClusterUnsupportedReason = "it is sharded, and a quorum needs servers without hash slots" };
        var waiterTtl = (RedisValue)LeaseClock.ToMilliseconds(WaitTimes.HandoffWindow);
        var freedChannel = (RedisValue)keys.FreedChannel;
        Acquires = CreateQueue(new BatchedScript(QuorumScripts.Acquire, TakesToken: true, TakesQueue: true, CommonArgumentCount: 2, (terms, arguments) =>
        {
            arguments[0] = terms.TtlMilliseconds;
            arguments[1] = waiterTtl;
        }));
        Extensions = CreateQueue(new BatchedScript(
            QuorumScripts.Extend,
            TakesToken: true,
            TakesQueue: true,
            CommonArgumentCount: 1,
            static (terms, arguments) => arguments[0] = terms.TtlMilliseconds));
        WriteBacks = CreateQueue(new BatchedScript(QuorumScripts.WriteBack, TakesToken: true, TakesQueue: false, CommonArgumentCount: 0, static (_, _) => { }));
        Renewals = CreateQueue(BatchedScript.ForRenewals(QuorumScripts.Renew));
        Releases = CreateQueue(new BatchedScript(
            QuorumScripts.Release, TakesToken: false, TakesQueue: true, CommonArgumentCount: 1, (_, arguments) => arguments[0] = freedChannel));
        MinHolds = CreateQueue(new BatchedScript(QuorumScripts.MinHold, TakesToken: false, TakesQueue: false, CommonArgumentCount: 0, static (_, _) => { }));
        ReleaseRetries = new ReleaseRetryQueue(Releases, host.Wheel);

        BatchingQueue CreateQueue(BatchedScript script) =>
            new(script with { DiscardsUnneededCalls = true }, Runner, host.Wheel, host.Metrics, operationDeadline);
    }

    /// <summary>Gets the address of the server, for use in messages.</summary>
    public string Name { get; }

    public RedisConnection Connection { get; }

    public ScriptRunner Runner { get; }

    public BatchingQueue Acquires { get; }

    public BatchingQueue Extensions { get; }

    public BatchingQueue WriteBacks { get; }

    public BatchingQueue Renewals { get; }

    public BatchingQueue Releases { get; }

    public BatchingQueue MinHolds { get; }

    public ReleaseRetryQueue ReleaseRetries { get; }

    /// <summary>
    /// Schedules a second release if the first one might overtake the lease's vote, because this server has an outage or another thread is still
    /// sending that vote. No vote is sent after its deadline.
    /// </summary>
    /// <inheritdoc cref="ReleaseRetryQueue.Add"/>
    public void RepeatReleaseIfVoteIsLate(LockKeys keys, string leaseId, TimeSpan notBefore = default)
    {
        if (!Runner.Availability.HasOutage && !Acquires.IsAboutToSend(leaseId))
            return;

        var voteDeadline = Runner.Clock.Now + _operationDeadline;
        ReleaseRetries.Add(keys, leaseId, notBefore > voteDeadline ? notBefore : voteDeadline);
    }

    /// <summary>
    /// Waits until this server has processed the pending acquire requests (votes) of this process and their releases. A server can lag behind,
    /// because callers wait only for a majority.
    /// </summary>
    public async Task DrainAsync()
    {
        if (!Connection.WasConnected)
            return;

        // A release with an empty lease ID changes nothing and completes after all previous calls, so it serves as a barrier. The first barrier
        // waits for pending votes, and the second one for the releases of those votes.
        for (var round = 0; round < 2; round++)
        {
            var barrier = new AwaitableCall(Runner.Keys.ForLock(HealthCheckLock.Name), leaseId: "");
            Releases.Send(barrier);
            await ((Task)barrier.Reply).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await ReleaseRetries.SendDueAsync().ConfigureAwait(false);
    }

    /// <summary>Reads the server's membership, or makes it a member if <paramref name="mark"/> is specified. See <c>admit.lua</c>.</summary>
    /// <param name="holdOff">How long the server must wait before it can become a member, if its hold-off starts with this call.</param>
    /// <param name="mark">The hold-off marker from a previous call, or an empty string to only read the membership and start the hold-off.</param>
    /// <param name="lastTokenOfOthers">The greatest fencing token of the other servers, which this server adopts.</param>
    /// <param name="isUnused"><see langword="true"/> if no server has ever voted, in which case the hold-off doesn't need to have elapsed.</param>
    /// <exception cref="StoreFailure">The server didn't respond.</exception>
    public async Task<Membership> ReadOrAdmitAsync(TimeSpan holdOff, string mark = "", long lastTokenOfOthers = 0, bool isUnused = false)
    {
        var result = await Runner.RunAsync(
            QuorumScripts.Admit,
            _ => [Runner.Keys.GetSlotCounter(slot: 0, isCluster: false)],
            [LeaseClock.ToMilliseconds(holdOff), mark, lastTokenOfOthers, isUnused ? 1 : 0],
            Runner.Clock.Now + _operationDeadline).ConfigureAwait(false);

        var reply = (RedisResult[])result!;
        return new Membership(
            IsMember: (int)reply[0] == 1,
            LastToken: (long)reply[1],
            RemainingHoldOff: TimeSpan.FromMilliseconds((long)reply[2]),
            Mark: (string)reply[3]!);
    }

    /// <summary>Reads all sections of <c>INFO</c>.</summary>
    /// <exception cref="StoreFailure">The server didn't respond.</exception>
    public async Task<string> ReadInfoAsync()
    {
        var deadline = Runner.Clock.Now + _operationDeadline;
        var command = new ClientCommand("INFO", Keys: [], Arguments: ["all"]);
        var info = await Runner.RunAsync(deadline, (client, until) => Runner.WaitForReplyAsync(command.SendAsync(client), until), deadline)
            .ConfigureAwait(false);
        return info.ToString();
    }
}
