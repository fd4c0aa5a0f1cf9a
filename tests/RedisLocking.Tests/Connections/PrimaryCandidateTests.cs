using RedisLocking.Connections;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Connections;

[Tier.System]
public sealed class PrimaryCandidateTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public async Task Candidate_whose_connection_fails_is_replaced_without_further_attempts()
    {
        await using var server = await RedisServer.StartAsync();
        await using var network = TcpProxy.Start(server.Port);
        network.HoldReplies();

        // All of these attempts would exceed the timeout of the test.
        await using var candidate = CreateCandidate($"{network.Endpoint},connectTimeout=1000,connectRetry=1000");

        (await candidate.IsPrimaryAsync(Timeout.InfiniteTimeSpan).WithTestTimeout()).ShouldBeFalse();
        candidate.ShouldBeReplaced.ShouldBeTrue();
    }

    [Fact]
    public async Task Candidate_whose_login_is_rejected_is_replaced_only_after_a_pause()
    {
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { Password = "current" });
        await using var candidate = CreateCandidate($"{server.Endpoint},password=expired");

        (await candidate.IsPrimaryAsync(Timeout.InfiniteTimeSpan).WithTestTimeout()).ShouldBeFalse();
        candidate.ShouldBeReplaced.ShouldBeFalse();

        _time.Advance(PrimaryCandidate.LoginRetryInterval);
        candidate.ShouldBeReplaced.ShouldBeTrue();
    }

    private PrimaryCandidate CreateCandidate(string connectionString)
    {
        var clock = new MonotonicClock(_time);
        var factory = new ClientFactory(ClientOptions.Parse(connectionString), credentials: default, clock);
        return new PrimaryCandidate(factory, clock);
    }
}
