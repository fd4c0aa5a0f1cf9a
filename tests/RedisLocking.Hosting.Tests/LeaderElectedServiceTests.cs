using RedisLocking.TestSupport;

namespace RedisLocking.Hosting.Tests;

/// <summary>Tests a leader-elected service on multiple hosts that share a lock provider.</summary>
[Tier.Unit]
public sealed class LeaderElectedServiceTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly InMemoryLockProvider _locks = new();
    private readonly List<Server> _servers = [];

    [Fact]
    public async Task Elected_service_runs_only_on_the_leader()
    {
        var first = await StartLeaderAsync("server-1");
        var second = await StartStandbyAsync("server-2");

        first.Run.IsRunning.ShouldBeTrue();
        second.Run.Runs.ShouldBe(0);
        first.Status.IsLeader.ShouldBeTrue();
        second.Status.IsLeader.ShouldBeFalse();
        first.Status.FencingToken.ShouldBe(first.Run.Leadership!.FencingToken);
        first.Status.Since.ShouldBe(_time.GetUtcNow());
        second.Status.Since.ShouldBeNull();
        (await _locks.Election("billing").GetLeaderAsync())!.Value.ShouldBe("server-1");
    }

    [Fact]
    public async Task Waiting_candidate_logs_the_leader_once_and_then_stops_polling()
    {
        var leader = await StartLeaderAsync("staging-1\n");
        var follower = await StartStandbyAsync("production-1");

        await _time.UntilArmedAsync();
        _time.Advance(TimeSpan.FromSeconds(1));

        await Eventually.BecomesTrueAsync(() => follower.Log.Count("waiting to lead") > 0, "the follower logged the leader");
        follower.Log.Count("'billing' before it starts BillingRun. The current leader is 'staging-1'").ShouldBe(1);
        leader.Log.Count("waiting to lead").ShouldBe(0);
        _time.ArmedTimers.ShouldBe(0);
    }

    [Fact]
    public async Task Service_of_a_stopping_leader_completes_before_another_instance_leads()
    {
        var drained = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var draining = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = await StartLeaderAsync("server-1", async cancellationToken =>
        {
            await cancellationToken.WaitForCancellationAsync();
            draining.SetResult();
            await drained.Task;
        });
        var second = await StartStandbyAsync("server-2");

        var stopping = first.StopAsync();
        await draining.Task.WithTestTimeout();
        first.Status.IsLeader.ShouldBeTrue();
        second.Run.Runs.ShouldBe(0);

        drained.SetResult();
        await stopping.WithTestTimeout();

        await Eventually.BecomesTrueAsync(() => second.Run.IsRunning, "the second server ran the service");
        first.Status.IsLeader.ShouldBeFalse();
        (await _locks.Election("billing").GetLeaderAsync())!.Value.ShouldBe("server-2");
    }

    [Fact]
    public async Task Lost_leadership_cancels_the_service_and_the_instance_campaigns_again_immediately()
    {
        var first = await StartLeaderAsync("server-1");
        var second = await StartStandbyAsync("server-2");

        await _locks.Administration.ForceReleaseAsync("billing");

        await Eventually.BecomesTrueAsync(() => second.Run.IsRunning && !first.Run.IsRunning, "the second server ran the service, and the first one did not");
        await WaitForCandidatesAsync(1);
        first.Status.IsLeader.ShouldBeFalse();
        first.Status.LastFailure.ShouldBeNull();

        await second.StopAsync();
        await Eventually.BecomesTrueAsync(() => first.Run.Runs == 2, "the first server led again");
    }

    [Fact]
    public async Task Leader_resigns_and_delays_its_next_campaign_if_the_service_fails()
    {
        var work = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = await StartLeaderAsync("server-1", _ => work.Task);
        var second = await StartStandbyAsync("server-2");

        work.SetException(new InvalidOperationException("no invoices"));

        await Eventually.BecomesTrueAsync(() => second.Run.IsRunning, "the second server ran the service meanwhile");
        await Eventually.BecomesTrueAsync(() => _time.ArmedTimers > 0, "the first server paused");
        first.Status.LastFailure.ShouldBeOfType<InvalidOperationException>().Message.ShouldBe("no invoices");
        await WaitForCandidatesAsync(0);

        _time.Advance(TimeSpan.FromSeconds(1));
        await WaitForCandidatesAsync(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cancellation_token_of_a_leader_is_canceled_before_it_resigns_when_its_service_completes(bool throws)
    {
        var leaderAtCancellation = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        await StartLeaderAsync("server-1", cancellationToken =>
        {
            cancellationToken.Register(() => leaderAtCancellation.SetResult(GetLeader()));
            cancellationToken.Register(() => throw new IOException("A callback of the application has failed."));
            return throws ? throw new IOException("The heartbeat has failed.") : Task.CompletedTask;
        });

        (await leaderAtCancellation.Task.WithTestTimeout()).ShouldBe("server-1");
        await StartLeaderAsync("server-2");

        string? GetLeader() => _locks.Election("billing").GetLeaderAsync().AsTask().GetAwaiter().GetResult()?.Value;
    }

    [Fact]
    public async Task Elected_service_that_completes_runs_again_after_a_delay()
    {
        var first = await StartLeaderAsync("server-1", _ => Task.CompletedTask);
        await Eventually.BecomesTrueAsync(() => _time.ArmedTimers > 0, "the server paused");

        // With jitter, the first delay is between 500 ms and 1 second.
        _time.Advance(TimeSpan.FromMilliseconds(499));
        _time.ArmedTimers.ShouldBe(1);
        first.Run.Runs.ShouldBe(1);

        _time.Advance(TimeSpan.FromMilliseconds(501));

        await Eventually.BecomesTrueAsync(() => first.Run.Runs == 2, "the service ran again");
        first.Status.LastFailure.ShouldBeNull();
    }

    [Fact]
    public async Task Instance_that_cannot_campaign_reports_the_failure_and_retries()
    {
        // A campaign fails while its name is held as a mutex.
        var mutex = await _locks.Mutex("billing").AcquireAsync(TimeSpan.Zero);
        var server = await StartAsync("server-1");
        await Eventually.BecomesTrueAsync(() => server.Status.LastFailure is not null, "the server could not campaign");
        server.Status.LastFailure!.Message.ShouldContain("held as a mutex");

        await mutex.DisposeAsync();
        await Eventually.BecomesTrueAsync(() => _time.ArmedTimers > 0, "the server paused");
        _time.Advance(TimeSpan.FromSeconds(1));

        await Eventually.BecomesTrueAsync(() => server.Run.IsRunning, "the server led");
        server.Status.LastFailure.ShouldBeNull();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
        await _locks.DisposeAsync();
    }

    private async Task<Server> StartLeaderAsync(string value, Func<CancellationToken, Task>? work = null)
    {
        var server = await StartAsync(value, work);
        await Eventually.BecomesTrueAsync(() => server.Run.Runs > 0, $"{value} ran its service");
        return server;
    }

    private async Task<Server> StartStandbyAsync(string value)
    {
        var server = await StartAsync(value);
        await WaitForCandidatesAsync(1);
        return server;
    }

    private async Task<Server> StartAsync(string value, Func<CancellationToken, Task>? work = null)
    {
        var server = new Server(_locks, value, _time, work);
        _servers.Add(server);
        await server.StartAsync();
        return server;
    }

    private Task WaitForCandidatesAsync(int count) =>
        Eventually.BecomesTrueAsync(
            async () => ((await _locks.Administration.FindAsync("billing"))?.Waiters ?? 0) == count, $"{count} servers waited to lead");
}
