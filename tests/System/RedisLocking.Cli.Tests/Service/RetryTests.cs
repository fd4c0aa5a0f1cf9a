using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Service;
using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;
using static RedisLocking.Cli.Tests.Driving.ScriptedService;

namespace RedisLocking.Cli.Tests.Service;

/// <summary>Tests how redislock retries requests to the lock service.</summary>
[Extended]
public sealed class RetryTests
{
    private static readonly LockRequest InfiniteWaitRequest = new("job", TimeSpan.FromHours(1), Timeout.InfiniteTimeSpan, "test");
    private static readonly Response Conflict = Problem(409, "conflict");
    private static readonly Response Unavailable = Problem(503, "unavailable");

    private readonly List<string> _messages = [];

    [Theory]
    [InlineData(503, "unavailable")]
    [InlineData(503, "store-full")]
    [InlineData(507, "store-full")]
    [InlineData(429, "too-many-requests")]
    [InlineData(409, "request-in-progress")]
    [InlineData(502, null)]
    [InlineData(504, null)]
    public async Task Request_is_retried_with_the_same_key_and_body(int status, string? code)
    {
        var failure = code is null ? new Response(status) : Problem(status, code);
        await using var service = new ScriptedService(request => request.Number > 2 ? Acquired : failure);

        (await AcquireAsync(service, InfiniteWaitRequest with { Wait = TimeSpan.FromSeconds(50) })).ShouldNotBeNull();

        service.Requests.Count.ShouldBe(3);
        var repeatedRequest = service.Requests.DistinctBy(sent => (sent.Key, sent.Body)).ShouldHaveSingleItem();
        repeatedRequest.Key.ShouldNotBeNull();
    }

    [Theory]
    [InlineData(503, "unavailable", "returned 503: Try again.")]
    [InlineData(507, "store-full", "reports that Redis is out of memory: Try again.")]
    public async Task Outage_that_outlasts_the_wait_is_reported_as_unavailable(int status, string code, string expectedMessage)
    {
        await using var service = new ScriptedService(_ => Problem(status, code));

        var failure = await Should.ThrowAsync<LockUnavailableException>(
            () => AcquireAsync(service, InfiniteWaitRequest with { Wait = TimeSpan.Zero }, timeoutSeconds: 3));

        failure.Message.ShouldEndWith(expectedMessage);
    }

    [Fact]
    public async Task Waiter_reports_its_retries_only_once()
    {
        await using var service = new ScriptedService(request => request.Number > 8 ? Acquired : Unavailable);

        (await AcquireAsync(service, InfiniteWaitRequest, timeoutSeconds: 2)).ShouldNotBeNull();

        _messages.ShouldHaveSingleItem().ShouldEndWith("returned 503: Try again. Retrying.");
    }

    [Fact]
    public async Task Retried_request_does_not_exceed_the_total_wait()
    {
        // The first request fails, and its retry gets no response. After the wait has elapsed, a new request without a wait finds the lock held.
        await using var service = new ScriptedService(request => request switch
        {
            { Number: 1 } => Unavailable,
            { Wait: "0ms" } => Conflict,
            _ => null,
        });

        (await AcquireAsync(service, InfiniteWaitRequest with { Wait = TimeSpan.FromSeconds(2) }, timeoutSeconds: 2)).ShouldBeNull();

        service.Requests[^1].Key.ShouldNotBe(service.Requests[0].Key);
    }

    [Fact]
    public async Task Stale_in_progress_record_does_not_block_a_free_lock()
    {
        // A request with a wait is always reported as in progress, but a new request without a wait acquires the lock.
        await using var service = new ScriptedService(request => request.Wait == "0ms" ? Acquired : Problem(409, "request-in-progress"));

        (await AcquireAsync(service, InfiniteWaitRequest)).ShouldNotBeNull();
    }

    [Fact]
    public async Task Lease_that_expired_before_its_response_arrived_is_requested_again()
    {
        await using var service = new ScriptedService(request => request.Number == 1 ? Problem(410, "lease-gone") : Acquired);

        (await AcquireAsync(service, InfiniteWaitRequest)).ShouldNotBeNull();

        service.Requests.DistinctBy(sent => sent.Key).Count().ShouldBe(2);
    }

    [Theory]
    [InlineData(",\"maxWait\":12.5", "12500ms")]
    [InlineData(",\"maxWait\":0", "0ms")]
    public async Task Client_adapts_to_the_maximum_wait_of_the_service(string extraProperties, string acceptedWait)
    {
        var rejection = Problem(400, "bad-request", "wait must be from 0s to 12.5s.", extraProperties);
        await using var service = new ScriptedService(request => request.Wait == acceptedWait ? Acquired : rejection);

        (await AcquireAsync(service, InfiniteWaitRequest)).ShouldNotBeNull();

        service.Requests.Count.ShouldBe(2);
    }

    [Fact]
    public async Task Infinite_wait_fails_if_the_service_never_responds()
    {
        var time = new ManualTime();
        await using var backend = new ServiceBackend(
            new Uri($"http://127.0.0.1:{LoopbackPort.Pick()}"), apiKey: null, _messages.Add, TimeSpan.FromSeconds(2), time);

        var acquiring = backend.AcquireAsync(InfiniteWaitRequest, CancellationToken.None);

        // The wait fails after an outage of one minute, so each step advances the clock past that.
        await Eventually.BecomesTrueAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(70));
                return acquiring.IsCompleted;
            },
            "the acquisition has completed");

        await Should.ThrowAsync<LockUnavailableException>(acquiring);
    }

    [Fact]
    public async Task Cancellation_retries_the_withdrawal_until_the_service_confirms_it()
    {
        using var cancellation = new CancellationTokenSource();
        await using var service = new ScriptedService(request => request.Number switch
        {
            1 => null,
            2 => new Response(404),
            3 => Problem(409, "request-in-progress"),
            _ => new Response(204),
        });
        await using var backend = CreateBackend(service, timeoutSeconds: 30);
        var acquiring = backend.AcquireAsync(InfiniteWaitRequest, cancellation.Token);
        await Eventually.BecomesTrueAsync(() => service.Requests.Count == 1, "the request arrived");

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(acquiring.WithTestTimeout());
        service.Requests.Skip(1).Select(sent => sent.Path).ShouldBe(["/v1/request", "/v1/request", "/v1/request"]);
        service.Requests.DistinctBy(sent => sent.Key).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Status_404_from_a_previously_working_address_is_retried()
    {
        await using var service = new ScriptedService(request => request.Number switch { 1 => Unavailable, 2 => new Response(404), _ => Acquired });

        (await AcquireAsync(service, InfiniteWaitRequest)).ShouldNotBeNull();
    }

    [Fact]
    public async Task Lease_whose_first_renewal_fails_is_released()
    {
        // The retry delays the acquisition by a significant part of the short TTL, so redislock renews the lease before using it.
        await using var service = new ScriptedService(request => request switch
        {
            { Number: 1 } => Unavailable,
            { Method: "PUT" } => new Response(500),
            _ => Acquired,
        });

        await Should.ThrowAsync<LockUnavailableException>(() => AcquireAsync(service, InfiniteWaitRequest with { Ttl = TimeSpan.FromSeconds(1) }));

        service.Requests[^1].Method.ShouldBe("DELETE");
    }

    [Theory]
    [InlineData(204, true)]
    [InlineData(410, false)]
    public async Task Release_is_retried_with_the_same_key(int status, bool wasHeld)
    {
        await using var service = new ScriptedService(request => request.Number == 1 ? Unavailable : new Response(status));
        await using var backend = CreateBackend(service, timeoutSeconds: 30);

        (await backend.ReleaseAsync(Handle, CancellationToken.None).WithTestTimeout()).ShouldBe(wasHeld);

        service.Requests.Select(sent => sent.Key).Distinct().ShouldHaveSingleItem().ShouldNotBeNull();
    }

    [Fact]
    public async Task Run_paused_past_its_TTL_exits_with_76_even_if_the_service_is_unavailable()
    {
        await using var service = new ScriptedService(request => request.Method == "DELETE" ? Unavailable : Acquired);

        // The command pauses redislock for the whole TTL, and then prints a line.
        await using var run = Redislock.StartWith(
            new() { ["REDISLOCK_SERVER"] = service.Address, ["REDISLOCK_TIMEOUT"] = "3s" }, "run", "--key", "job", "--ttl", "5s",
            "--", "sh", "-c", "kill -STOP $PPID; sleep 5; echo over");

        await run.NextLineAsync();
        run.Signal(Redislock.SigCont);

        (await run.WaitForExitAsync()).ExitCode.ShouldBe(ExitStatus.Lost);
    }

    private async Task<AcquiredLease?> AcquireAsync(ScriptedService service, LockRequest request, int timeoutSeconds = 30)
    {
        await using var backend = CreateBackend(service, timeoutSeconds);
        return await backend.AcquireAsync(request, CancellationToken.None).WithTestTimeout();
    }

    private ServiceBackend CreateBackend(ScriptedService service, int timeoutSeconds) =>
        new(new Uri(service.Address), apiKey: null, _messages.Add, TimeSpan.FromSeconds(timeoutSeconds), TimeProvider.System);
}
