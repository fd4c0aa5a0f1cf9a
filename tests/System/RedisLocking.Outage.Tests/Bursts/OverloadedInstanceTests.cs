using System.Net;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Outage.Tests.Oracle;
using RedisLocking.TestSupport;

namespace RedisLocking.Outage.Tests.Bursts;

/// <summary>Simulates an overloaded instance: a proxy holds back its replies, and an injected signal reports a starved thread pool.</summary>
[Tier.System]
public sealed class OverloadedInstanceTests : DedicatedRedisTestBase
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private TcpProxy _network = null!;
    private RedisLockProvider _locks = null!;
    private Uri _address = null!;
    private volatile bool _isStarved = true;
    private int _runCount;

    public static TheoryData<string> Routes => ["/mutex", "/short-wait", "/permit", "/permit-short-wait", "/two-names", "/mediatr", "/idempotent", "/proceed"];

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Request_waits_for_a_late_reply_and_leaves_no_lock(string route)
    {
        await StartAsync();
        _network.HoldReplies();

        var response = PostAsync(route);
        await OutlastDeadlineAsync();
        response.IsCompleted.ShouldBeFalse();
        _runCount.ShouldBe(0);
        _network.PassReplies();

        (await response).ShouldBe(HttpStatusCode.OK);
        await UntilNoLockIsLeftAsync();
    }

    [Theory]
    [InlineData("/mutex")]
    [InlineData("/permit")]
    [InlineData("/two-names")]
    [InlineData("/idempotent")]
    public async Task Request_succeeds_although_every_reply_misses_its_deadline(string route)
    {
        await StartAsync();
        _network.DelayToClient = 1.5 * Deadline;

        var response = PostAsync(route);
        await Eventually.BecomesTrueAsync(() => _runCount == 1, "the handler has run");
        _network.DelayToClient = TimeSpan.Zero;

        (await response).ShouldBe(HttpStatusCode.OK);
    }

    [Theory]
    [InlineData("/mutex")]
    [InlineData("/two-names")]
    [InlineData("/idempotent")]
    public async Task Request_waits_for_the_first_connection(string route)
    {
        await StartAsync(connects: false);

        var response = PostAsync(route);
        await OutlastDeadlineAsync();
        _network.PassReplies();

        (await response).ShouldBe(HttpStatusCode.OK);
    }

    [Theory]
    [InlineData("/mutex")]
    [InlineData("/two-names")]
    [InlineData("/proceed")]
    public async Task Late_reply_for_a_held_lock_is_a_conflict(string route)
    {
        await StartAsync();
        await Server.CliAsync("SET", "locks:{user}", "v1/other/1/zzz/1");
        _network.HoldReplies();

        var response = PostAsync(route);
        await OutlastDeadlineAsync();
        _network.PassReplies();

        (await response).ShouldBe(HttpStatusCode.Conflict);
    }

    [Theory]
    [InlineData("/mutex")]
    [InlineData("/permit-short-wait")]
    [InlineData("/two-names")]
    [InlineData("/idempotent")]
    public async Task Request_fails_if_the_thread_pool_recovers_and_Redis_stays_silent(string route)
    {
        await StartAsync();
        _network.HoldReplies();
        var response = PostAsync(route);
        await OutlastDeadlineAsync();

        _isStarved = false;

        (await response).ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    [Theory]
    [InlineData("/mutex")]
    [InlineData("/two-names")]
    [InlineData("/idempotent")]
    public async Task Refused_connection_fails_a_request_despite_the_overload(string route)
    {
        await StartAsync();
        await _network.RefuseConnectionsAsync();
        _network.DropConnections();

        (await PostAsync(route)).ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    [Theory]
    [InlineData("/mutex")]
    [InlineData("/two-names")]
    [InlineData("/idempotent")]
    public async Task Request_fails_after_MaxOutage_of_overload(string route)
    {
        await StartAsync(maxOutage: 2 * Deadline);
        _network.HoldReplies();

        (await PostAsync(route)).ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    [Fact]
    public async Task Direct_call_in_a_locked_handler_keeps_its_deadline()
    {
        await StartAsync();

        (await PostAsync("/direct-call")).ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Direct_call_keeps_its_deadline_while_a_request_waits_for_the_same_lock()
    {
        await StartAsync();
        _network.HoldReplies();
        var response = PostAsync("/mutex");
        await OutlastDeadlineAsync();

        await DirectCallShouldFailAsync("user");
        _network.PassReplies();

        (await response).ShouldBe(HttpStatusCode.OK);
    }

    private async Task StartAsync(TimeSpan? maxOutage = null, bool connects = true)
    {
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        if (!connects)
            _network.HoldReplies();

        var options = new RedisLockOptions
        {
            ConnectionString = $"{_network.Endpoint},connectTimeout=60000",
            OperationDeadline = Deadline,
            MaxOutage = maxOutage ?? Hour,
            Ttl = Hour,
        };
        var setup = new ProviderSetup(options, timeProvider: null, loggerFactory: null, meterFactory: null) { WasPoolStarved = _ => _isStarved };
        _locks = DisposeAfterTest(new RedisLockProvider(setup, client: null));
        var app = DisposeAfterTest(CreateApplication());
        await app.StartAsync();
        _address = new Uri(app.Urls.First());
        if (connects)
            await Eventually.BecomesTrueAsync(async () => await PostAsync("/warm-up") == HttpStatusCode.OK, "Redis is connected");
    }

    private WebApplication CreateApplication()
    {
        var builder = Applications.CreateBuilder(new TrialSettings(_network.Endpoint, KeyPrefix: "locks", HasLongDeadline: false, HasLongLeases: false));
        builder.Services.AddSingleton<ILockProvider>(_locks).AddSingleton(_locks.Answers).AddSingleton<Transcript>();
        builder.Services.Configure<IdempotencyOptions>(options => options.AddPolicy("no-wait", options.DefaultPolicy with { Wait = TimeSpan.Zero }));

        var app = builder.Build();
        app.MapPost("/warm-up", [Locked("warm-up")] () => "ready");
        app.MapPost("/mutex", [Locked("user")] () => Run());
        app.MapPost("/short-wait", [Locked("user", WaitMilliseconds = 400)] () => Run());
        app.MapPost("/permit", [Locked("user", Permits = 1)] () => Run());
        app.MapPost("/permit-short-wait", [Locked("user", Permits = 1, WaitMilliseconds = 400)] () => Run());
        app.MapPost("/two-names", [Locked("email", "user")] () => Run());
        app.MapPost("/mediatr", (ISender sender) => sender.Send(new Applications.PayOrder(Id: 1)));
        app.MapPost("/idempotent", [Idempotent(Policy = "no-wait")] () => Run());
        app.MapPost("/proceed", Run).RequireLock("user", new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });
        app.MapPost("/direct-call", [Idempotent, Locked("user")] async () =>
        {
            _network.HoldReplies();
            await DirectCallShouldFailAsync("other");
            _network.PassReplies();
        });
        return app;
    }

    private int Run() => Interlocked.Increment(ref _runCount);

    private async Task<HttpStatusCode> PostAsync(string route)
    {
        using var http = new HttpClient { BaseAddress = _address, DefaultRequestHeaders = { { "Idempotency-Key", "key" } } };
        using var response = await http.PostAsync(route, content: null).WithTestTimeout();
        return response.StatusCode;
    }

    private async Task DirectCallShouldFailAsync(string name) =>
        await Should.ThrowAsync<LockUnavailableException>(() => _locks.Mutex(name).TryAcquireAsync().WithTestTimeout());

    // Three deadlines cover a request's first attempt and its first poll.
    private async Task OutlastDeadlineAsync()
    {
        for (var call = 0; call < 3; call++)
            await DirectCallShouldFailAsync($"other:{call}");
    }

    private Task UntilNoLockIsLeftAsync() =>
        Eventually.BecomesTrueAsync(async () => (await Server.CliAsync("KEYS", "locks:{*}")).Texts.Count == 0, "no lock is left");
}
