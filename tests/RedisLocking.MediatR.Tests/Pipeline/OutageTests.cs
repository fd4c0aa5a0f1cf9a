using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Logging;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

[Tier.Unit]
public sealed class OutageTests : IAsyncDisposable
{
    private readonly TestApp _app = new();
    private readonly List<string> _log = [];

    public OutageTests()
    {
        _app.Handle<Pay, string>(_ => _app.Accessor.Lease is null ? "paid without a lock" : "paid");
        _app.Services.AddSingleton<ILockProvider, UnavailableLockProvider>()
            .AddSingleton<ILoggerFactory>(new ListLoggerFactory(_log));
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Request_throws_when_the_lock_store_is_unavailable()
    {
        (await Should.ThrowAsync<LockUnavailableException>(_app.Sender.Send(new Pay(1)))).Name.ShouldBe("order:1");
        _log.ShouldBeEmpty();
    }

    [Fact]
    public async Task Proceed_policy_runs_the_request_without_the_lock_and_logs_a_warning()
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });

        (await _app.Sender.Send(new Pay(1))).ShouldBe("paid without a lock");

        _log.ShouldBe(
        [
            "RedisLocking.MediatR Warning 1: A call to the lock store failed. "
            + "Running request Pay without its lock, as allowed by its policy (LockUnavailableException)",
        ]);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(100)]
    public async Task Proceed_policy_logs_one_warning_regardless_of_the_number_of_requests(int count)
    {
        using var outageLog = new OutageLog(new ManualTime());
        _app.Services.AddSingleton<ILockProvider>(new UnavailableLockProvider { Features = new() { OutageLog = outageLog } });
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });

        for (var id = 0; id < count; id++)
            await _app.Sender.Send(new Pay(id));

        _log.Count(line => line.StartsWith("RedisLocking.MediatR Warning", StringComparison.Ordinal)).ShouldBe(1);
    }

    [Fact]
    public async Task Proceed_policy_runs_a_stream_without_the_lock()
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });
        _app.Stream<Report, int>((_, _) => AsyncEnumerable.Range(1, 3));

        (await _app.Sender.CreateStream(new Report(1)).ToListAsync()).ShouldBe([1, 2, 3]);

        _log.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Proceed_policy_does_not_treat_a_lock_type_mismatch_as_an_outage()
    {
        await using var app = new TestApp().Handle<Pay, string>(_ => "paid");
        app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });
        await using var held = await app.Locks.WriteLock("order:1").AcquireAsync(TimeSpan.Zero);

        (await Should.ThrowAsync<LockUnavailableException>(app.Sender.Send(new Pay(1)))).IsOtherKind.ShouldBeTrue();
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<string>;

    [Locked("report:{Id}")]
    private sealed record Report(int Id) : IStreamRequest<int>;
}
