using MediatR;
using RedisLocking.TestSupport;

namespace RedisLocking.MediatR.Tests.Pipeline;

[Tier.Unit]
public sealed class DeadlockTests
{
    [Fact]
    public async Task Nested_request_that_causes_a_deadlock_throws_with_the_cycle()
    {
        await using var app = new TestApp();
        HoldingFlow<ILockLease> otherFlow = null!;
        Task<ILockLease> olderWait = null!;
        app.Handle<Credit, string>(_ => "credited").Handle<Debit, string>((_, ct) =>
        {
            // The other async flow holds account 2 and waits for account 1. The nested request then waits for account 2, which completes the cycle.
            olderWait = otherFlow.Start(() => app.Locks.Mutex("account:1").AcquireAsync(Timeout.InfiniteTimeSpan, CancellationToken.None));
            var credit = app.Sender.Send(new Credit(), ct);
            app.Time.Advance(TimeSpan.FromSeconds(59)); // Lets the deadlock detection run before the 60-second wait of Credit expires.
            return credit;
        });
        otherFlow = await HoldingFlow.StartAsync(() => app.Locks.Mutex("account:2").AcquireAsync(TimeSpan.Zero));

        var victim = await Should.ThrowAsync<LockDeadlockException>(app.Sender.Send(new Debit()).WithTestTimeout());

        victim.Cycle.Select(wait => wait.Name.Value).ShouldBe(["account:2", "account:1"]);
        await using var lease = await olderWait.WithTestTimeout();
    }

    [Locked("account:1")]
    private sealed record Debit : IRequest<string>;

    [Locked("account:2", WaitMilliseconds = 60_000)]
    private sealed record Credit : IRequest<string>;
}
