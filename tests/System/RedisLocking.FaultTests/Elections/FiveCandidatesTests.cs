using System.Globalization;
using RedisLocking.ContractTests.Elections;
using RedisLocking.TestSupport;

namespace RedisLocking.FaultTests.Elections;

/// <summary>
/// Five processes campaign while the leader is randomly killed, paused, disconnected, or made to resign, for 20 rounds or <c>ELECTION_ROUNDS</c>.
/// Each leader must have a unique fencing token, a previous leader must not be able to write, and observers must receive the changes in order,
/// including the final state.
/// </summary>
public sealed class FiveCandidatesTests(ITestOutputHelper output)
{
    private const string WriteListKey = "written";
    private const int Seed = 13;

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(1);
    private static readonly int Rounds = int.Parse(Environment.GetEnvironmentVariable("ELECTION_ROUNDS") ?? "20", CultureInfo.InvariantCulture);
    private static readonly string[] Faults = ["killed", "stopped", "cut off", "resigned"];

    [Fact]
    public async Task Successive_leaders_have_unique_tokens_and_observers_see_them_in_order()
    {
        await using var server = await RedisServer.StartAsync();
        await using var locks = new RedisLockProvider(new RedisLockOptions
        {
            ConnectionString = server.ConnectionString,
            OperationDeadline = TimeSpan.FromSeconds(30),
        });
        await using var flakyProxy = TcpProxy.Start(server.Port);
        await using var flakyLocks = new RedisLockProvider(new RedisLockOptions { ConnectionString = $"127.0.0.1:{flakyProxy.Port}" });
        var candidates = Enumerable.Range(0, 5).Select(number => new CandidateProcess(server, $"{number}", WriteListKey, Ttl)).ToList();
        await using var observer = new RecordingObserver(locks.Election("billing"));
        await using var flakyObserver = new RecordingObserver(flakyLocks.Election("billing"));
        await Task.WhenAll(candidates.Select(candidate => candidate.StartAsync()));

        var random = new Random(Seed);
        var successionTimes = Faults.ToDictionary(fault => fault, _ => new List<double>());
        for (var round = 0; round < Rounds; round++)
        {
            await Task.Delay(random.Next(50, 300));
            var leader = await WaitForSuccessorAsync(locks, after: null);
            var fault = Faults[random.Next(Faults.Length)];
            var candidate = candidates[int.Parse(leader.Value, CultureInfo.InvariantCulture)];
            var started = TimeProvider.System.GetUtcNow();
            await InjectFaultAsync(candidate, leader, fault);

            // Disconnect one of the observers periodically. It must still receive the changes in order.
            if (round % 5 == 0)
                flakyProxy.DropConnections();

            try
            {
                // Use the Redis timestamp, which comes from this machine's clock, so that the polling delay isn't measured.
                var successor = await WaitForSuccessorAsync(locks, leader.FencingToken);
                successionTimes[fault].Add((successor.Since - started).TotalMilliseconds);
            }
            catch (TimeoutException)
            {
                // A candidate's failures are available only after its process has exited.
                var running = candidates.Where(other => fault != "killed" || other != candidate);
                await Task.WhenAll(running.Select(other => other.KillAsync()));
                var failures = string.Join(' ', candidates.SelectMany(other => other.Failures));
                Assert.Fail($"Round {round}: no leader was elected after leader {leader} was {fault}. {await DescribeStateAsync(server)} {failures}");
            }

            await RecoverAsync(candidate, fault);
        }

        foreach (var (fault, times) in successionTimes)
            output.WriteLine(FormatSuccessionTimes(fault, times));

        await Eventually.BecomesTrueAsync(
            async () => await locks.Election("billing").GetLeaderAsync() is { } last && observer.LastLeader == last && flakyObserver.LastLeader == last,
            "both observers received the final leader");
        foreach (var candidate in candidates)
            await candidate.DisposeAsync();

        candidates.SelectMany(candidate => candidate.Failures).ShouldBeEmpty();
        var leaderTokens = candidates.SelectMany(candidate => candidate.LeaderTokens).Order().ToList();
        leaderTokens.ShouldBe(leaderTokens.Distinct());

        // A process that is killed right after it's elected, as the final leader can be, might not have reported its token.
        var maxUnreported = successionTimes["killed"].Count + 1;
        leaderTokens.Count.ShouldBeGreaterThan(Rounds - maxUnreported);

        // Each guarded write appends its leader's fencing token to the list, so an accepted write by a previous leader would break the order.
        var writtenReply = await server.CliAsync("LRANGE", WriteListKey, "0", "-1");
        var writtenTokens = writtenReply.Texts.Select(token => long.Parse(token!, CultureInfo.InvariantCulture)).ToList();
        writtenTokens.ShouldBe(writtenTokens.Order());
        output.WriteLine(
            $"{leaderTokens.Count} leaders, {writtenTokens.Count} guarded writes; "
            + $"observed {observer.LeaderTokens.Count} and {flakyObserver.LeaderTokens.Count} of them");
        foreach (var observed in new[] { observer.LeaderTokens, flakyObserver.LeaderTokens })
        {
            observed.ShouldBe(observed.Distinct().Order());
            observed.Except(leaderTokens).Count().ShouldBeLessThanOrEqualTo(maxUnreported);
        }
    }

    private static string FormatSuccessionTimes(string fault, List<double> milliseconds)
    {
        var count = milliseconds.Count;
        var median = count == 0 ? 0 : milliseconds.Order().ElementAt(count / 2);
        var max = milliseconds.DefaultIfEmpty().Max();
        return string.Create(CultureInfo.InvariantCulture, $"{fault,-9} {count,4} times; new leader after {median:0} ms (median), {max:0} ms (max)");
    }

    private static async Task<string> DescribeStateAsync(RedisServer server)
    {
        var holderValue = (await server.CliAsync("GET", "locks:{billing}")).Text;
        var leaderRecord = (await server.CliAsync("HGETALL", "locks:{billing}:leader")).Texts;
        var queue = (await server.CliAsync("ZRANGE", "locks:{billing}:queue", "0", "-1", "WITHSCORES")).Texts;
        return $"Held by '{holderValue}', leader record {string.Join(' ', leaderRecord)}, queued {string.Join(' ', queue)}.";
    }

    private static async Task InjectFaultAsync(CandidateProcess candidate, LeaderInfo leader, string fault)
    {
        switch (fault)
        {
            case "killed":
                await candidate.KillAsync();
                break;
            case "stopped":
                candidate.Pause();
                break;
            case "cut off":
                await candidate.CutOffAsync();
                break;
            default:
                await candidate.ResignAsync(leader.FencingToken);
                break;
        }
    }

    private static async Task RecoverAsync(CandidateProcess candidate, string fault)
    {
        switch (fault)
        {
            case "killed":
                await candidate.StartAsync();
                break;
            case "stopped":
                candidate.Resume();
                break;
            case "cut off":
                candidate.Reconnect();
                break;
        }
    }

    private static async Task<LeaderInfo> WaitForSuccessorAsync(RedisLockProvider locks, FencingToken? after)
    {
        LeaderInfo? leader = null;
        await Eventually.BecomesTrueAsync(
            async () =>
            {
                leader = await locks.Election("billing").GetLeaderAsync();
                return leader is not null && (after is null || leader.FencingToken > after);
            },
            "a new leader was elected");
        return leader!;
    }
}
