using MediatR;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

[Tier.Unit]
public sealed class NestedSendTests : IAsyncDisposable
{
    private readonly TestApp _app = new();

    public NestedSendTests() => _app
        .Handle<Ship, string>(async (ship, ct) => await _app.Sender.Send(ship.Inner, ct))
        .Handle<Pay, string>(_ => "paid")
        .Handle<PayShared, string>(async (pay, ct) =>
        {
            if (pay.Releases)
                await _app.Accessor.Lease!.ReleaseAsync();
            await _app.ShouldBeHeldAsync("order:1");
            return DescribeLeases();
        })
        .Handle<PayFromStock, string>(async (_, _) =>
        {
            await _app.ShouldBeHeldAsync("stock:7");
            return DescribeLeases();
        });

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Nested_request_throws_immediately_when_the_async_flow_holds_its_lock()
    {
        var exception = await Should.ThrowAsync<LockHeldByFlowException>(_app.Sender.Send(new Ship(1, new Pay(1))));

        exception.Name.ShouldBe(new LockName("order:1"));
        exception.Message.ShouldStartWith("Lock 'order:1' is already held by this async flow, which would wait for itself.");
        exception.Message.ShouldContain($"To run request {typeof(Pay).FullName} under that lease, set ShareHeld = true in its [Locked].");
        await _app.ShouldBeFreeAsync("order:1");
    }

    [Fact]
    public async Task Nested_request_acquires_a_different_lock() => (await _app.Sender.Send(new Ship(1, new Pay(2)))).ShouldBe("paid");

    [Fact]
    public async Task ShareHeld_request_runs_under_the_outer_lease()
    {
        (await _app.Sender.Send(new Ship(1, new PayShared(1)))).ShouldBe("order:1");
        await _app.ShouldBeFreeAsync("order:1");
    }

    [Fact]
    public async Task ShareHeld_request_acquires_the_lock_when_it_is_not_held() =>
        (await _app.Sender.Send(new PayShared(1))).ShouldBe("order:1");

    [Fact]
    public async Task ShareHeld_request_cannot_release_the_outer_lease() =>
        (await _app.Sender.Send(new Ship(1, new PayShared(1, Releases: true)))).ShouldBe("order:1");

    [Fact]
    public async Task ShareHeld_request_acquires_and_releases_the_locks_that_are_not_shared()
    {
        _app.Handle<Inspect, string>(async (inspect, ct) =>
        {
            var inner = await _app.Sender.Send(new PayFromStock(1, 7), ct);
            await _app.ShouldBeFreeAsync("stock:7");
            await _app.ShouldBeHeldAsync("order:1");
            return inner;
        });

        (await _app.Sender.Send(new Inspect(1))).ShouldBe("stock:7, with order:1");
    }

    [Fact]
    public async Task ShareHeld_request_throws_a_conflict_when_an_unshared_lock_is_held()
    {
        await using var held = await _app.Locks.Mutex("stock:7").TryAcquireAsync();

        (await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Ship(1, new PayFromStock(1, 7))))).Name.ShouldBe("stock:7");
    }

    [Fact]
    public async Task Lost_lease_is_not_shared_with_a_nested_request()
    {
        var maxHold = TimeSpan.FromSeconds(5);
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { MaxHold = maxHold });
        _app.Handle<SlowRequest, string>(async (request, ct) =>
        {
            _app.Time.Advance(maxHold);
            return await _app.Sender.Send(new PayShared(1), ct);
        });

        await Should.ThrowAsync<LockLostException>(_app.Sender.Send(new SlowRequest(1)));
    }

    [Fact]
    public async Task Request_conflicts_until_the_MinHold_of_the_previous_request_elapses()
    {
        _app.Handle<Remind, string>(_ => "sent");
        await _app.Sender.Send(new Remind(1));

        await Should.ThrowAsync<LockConflictException>(_app.Sender.Send(new Remind(1)));

        _app.Time.Advance(TimeSpan.FromSeconds(2)); // The MinHold of Remind.
        (await _app.Sender.Send(new Remind(1))).ShouldBe("sent");
    }

    [Fact]
    public async Task Lease_with_a_shorter_MinHold_is_not_shared_with_a_nested_request()
    {
        _app.Handle<Remind, string>(_ => "sent");

        (await Should.ThrowAsync<LockHeldByFlowException>(_app.Sender.Send(new Ship(1, new Remind(1)))))
            .Message.ShouldContain("it needs a MinHold of 00:00:02");
    }

    [Fact]
    public async Task Method_called_by_a_handler_can_share_the_request_lease()
    {
        _app.Handle<Inspect, string>((_, ct) =>
            _app.Locks.Mutex("order:1", new() { ShareHeld = true }).RunAsync((_, stop) => _app.Sender.Send(new PayShared(1), stop), ct));

        (await _app.Sender.Send(new Inspect(1))).ShouldBe("order:1");
        await _app.ShouldBeFreeAsync("order:1");
    }

    [Fact]
    public async Task ShareHeld_request_does_not_start_if_the_shared_lease_is_lost_while_it_waits()
    {
        _app.Handle<WaitForStock, string>(_ => throw new InvalidOperationException("The handler ran."));
        var stock = await SeparateAsyncFlow.RunAsync(() => _app.Locks.Mutex("stock:7").AcquireAsync(TimeSpan.Zero).AsTask());

        await Should.ThrowAsync<LockLostException>(async () => await _app.Locks.Mutex("order:1").RunAsync(async (_, _) =>
        {
            var nested = _app.Sender.Send(new WaitForStock(1, 7), CancellationToken.None);
            await _app.Get<ILockAdministration>().ForceReleaseAsync("order:1", CancellationToken.None);
            await stock.ReleaseAsync();
            await nested;
        }));

        await _app.ShouldBeFreeAsync("stock:7");
    }

    private string DescribeLeases() =>
        _app.Accessor.Lease!.Name + (_app.Accessor.Lease.Name == "stock:7" ? $", with {_app.Accessor.Find("order:1")?.Name}" : "");

    [Locked("order:{Id}")]
    private sealed record Ship(int Id, IRequest<string> Inner) : IRequest<string>;

    [Locked("order:{Id}")]
    private sealed record Inspect(int Id) : IRequest<string>;

    [Locked("order:{Id}")]
    private sealed record SlowRequest(int Id) : IRequest<string>;

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<string>;

    [Locked("order:{Id}", ShareHeld = true)]
    private sealed record PayShared(int Id, bool Releases = false) : IRequest<string>;

    [Locked("order:{Id}", MinHoldMilliseconds = 2000, ShareHeld = true)]
    private sealed record Remind(int Id) : IRequest<string>;

    [Locked("stock:{Article}", "order:{Id}", ShareHeld = true)]
    private sealed record PayFromStock(int Id, int Article) : IRequest<string>;

    [Locked("stock:{Article}", "order:{Id}", ShareHeld = true, WaitMilliseconds = -1)]
    private sealed record WaitForStock(int Id, int Article) : IRequest<string>;
}
