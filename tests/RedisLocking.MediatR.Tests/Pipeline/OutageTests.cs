using MediatR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace RedisLocking.MediatR.Tests.Pipeline;

[Tier.Unit]
public sealed class OutageTests : IAsyncDisposable
{
    private readonly TestApp _app = new();
    private readonly List<string> _log = [];

    public OutageTests()
    {
        _app.Handle<Pay, string>(_ => _app.Accessor.Lease is null ? "paid without a lock" : "paid");
        _app.Services.AddSingleton<ILockProvider, BrokenLocks>()
            .AddSingleton<ILoggerFactory>(new ListedLogs(_log));
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task A_store_that_is_down_refuses_the_request()
    {
        (await Should.ThrowAsync<LockUnavailableException>(_app.Sender.Send(new Pay(1)))).Name.ShouldBe("order:1");
        _log.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_policy_that_proceeds_handles_it_without_the_lock_and_logs_that()
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });

        (await _app.Sender.Send(new Pay(1))).ShouldBe("paid without a lock");

        _log.ShouldBe(
        [
            "RedisLocking.MediatR Warning 1: The lock store is unavailable. "
            + "Running request Pay without its lock, as allowed by its policy (LockUnavailableException)",
        ]);
    }

    [Fact]
    public async Task A_policy_that_proceeds_streams_without_the_lock()
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { WhenUnavailable = WhenUnavailable.Proceed });
        _app.Stream<Report, int>((_, _) => AsyncEnumerable.Range(1, 3));

        (await _app.Sender.CreateStream(new Report(1)).ToListAsync()).ShouldBe([1, 2, 3]);

        _log.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task A_holder_of_another_kind_is_no_outage_for_a_policy_that_proceeds()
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
