using MediatR;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.MediatR.Tests.Pipeline;

[Tier.Unit]
public sealed class LossTests : IAsyncDisposable
{
    private static readonly TimeSpan MaxHold = TimeSpan.FromSeconds(5);

    private readonly TestApp _app = new();

    public LossTests() => _app.Services.Configure<LockPolicies>(policies =>
    {
        policies.Default = new LockPolicy { MaxHold = MaxHold };
        policies.Add("strict", new LockPolicy { MaxHold = MaxHold, WhenLost = WhenLost.Abort });
    });

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    [Fact]
    public async Task Handler_canceled_by_lease_loss_throws_LockLostException()
    {
        _app.Handle<Pay, string>(async (_, _) =>
        {
            var lease = _app.Accessor.Lease!;
            _app.Time.Advance(MaxHold); // The lease is lost when MaxHold elapses.
            await Task.Delay(Timeout.InfiniteTimeSpan, lease.Lost);
            return "paid";
        });

        var lost = await Should.ThrowAsync<LockLostException>(_app.Sender.Send(new Pay(1)));

        lost.Name.ShouldBe("order:1");
        lost.InnerException.ShouldBeAssignableTo<OperationCanceledException>();
    }

    [Fact]
    public async Task Losing_an_upgraded_lease_throws_LockLostException()
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { MaxHold = MaxHold, Mode = LockMode.Read });
        _app.Handle<Pay, string>(async (_, ct) =>
        {
            await using var writer = await _app.Accessor.Lease!.UpgradeAsync(TimeSpan.Zero, ct);
            _app.Time.Advance(MaxHold); // The lease is lost when MaxHold elapses.
            writer.Lost.IsCancellationRequested.ShouldBeTrue();
            throw new OperationCanceledException(writer.Lost);
        });

        await Should.ThrowAsync<LockLostException>(_app.Sender.Send(new Pay(1)));
    }

    [Theory]
    [InlineData(WhenLost.Signal)]
    [InlineData(WhenLost.Abort)]
    public async Task Upgraded_lease_is_released_when_the_request_completes(WhenLost whenLost)
    {
        _app.Services.Configure<LockPolicies>(policies => policies.Default = new LockPolicy { Mode = LockMode.Read, WhenLost = whenLost });
        _app.Handle<Pay, string>(async (_, ct) => (await _app.Accessor.Lease!.UpgradeAsync(TimeSpan.Zero, ct)).Name.Value);

        (await _app.Sender.Send(new Pay(1))).ShouldBe("order:1");

        await using var next = await _app.Locks.WriteLock("order:1").TryAcquireAsync();
        next.ShouldNotBeNull();
    }

    [Fact]
    public async Task Caller_cancellation_is_not_reported_as_a_lost_lock()
    {
        using var caller = new CancellationTokenSource();
        _app.Handle<Pay, string>(async (_, ct) =>
        {
            _app.Time.Advance(MaxHold); // The lease is lost when MaxHold elapses.
            await caller.CancelAsync();
            ct.ThrowIfCancellationRequested();
            return "paid";
        });

        await Should.ThrowAsync<OperationCanceledException>(_app.Sender.Send(new Pay(1), caller.Token));
    }

    [Fact]
    public async Task Handler_that_ignores_lease_loss_succeeds_when_the_policy_is_Signal()
    {
        _app.Handle<Pay, string>(_ => LoseLeaseAndRespond());

        (await _app.Sender.Send(new Pay(1))).ShouldBe("paid");
    }

    [Fact]
    public async Task Handler_that_ignores_lease_loss_fails_when_the_policy_is_Abort()
    {
        _app.Handle<PayStrictly, string>(_ => LoseLeaseAndRespond());

        (await Should.ThrowAsync<LockLostException>(_app.Sender.Send(new PayStrictly(1)))).Name.ShouldBe("order:1");
    }

    [Fact]
    public async Task Request_succeeds_with_the_Abort_policy_when_the_lease_is_not_lost()
    {
        _app.Handle<PayStrictly, string>(_ => "paid");

        (await _app.Sender.Send(new PayStrictly(1))).ShouldBe("paid");
        await _app.ShouldBeFreeAsync("order:1");
    }

    [Fact]
    public async Task Early_release_by_the_handler_is_not_treated_as_a_loss()
    {
        _app.Handle<PayStrictly, string>(async (_, _) =>
        {
            await _app.Accessor.Lease!.ReleaseAsync();
            return "paid";
        });

        (await _app.Sender.Send(new PayStrictly(1))).ShouldBe("paid");
    }

    [Fact]
    public async Task Handler_cancellation_token_is_canceled_when_the_lease_is_lost()
    {
        _app.Handle<Pay, string>(async (_, ct) =>
        {
            _app.Time.Advance(MaxHold); // The lease is lost when MaxHold elapses.
            await Task.Delay(Timeout.InfiniteTimeSpan, ct);
            return "paid";
        });

        (await Should.ThrowAsync<LockLostException>(_app.Sender.Send(new Pay(1)))).Name.ShouldBe("order:1");
    }

    private string LoseLeaseAndRespond()
    {
        _app.Time.Advance(MaxHold);
        return "paid";
    }

    [Locked("order:{Id}")]
    private sealed record Pay(int Id) : IRequest<string>;

    [Locked("order:{Id}", Policy = "strict")]
    private sealed record PayStrictly(int Id) : IRequest<string>;
}
