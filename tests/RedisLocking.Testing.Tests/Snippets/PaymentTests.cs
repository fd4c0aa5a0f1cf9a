using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.Testing.Tests.Snippets;

/// <summary>Tests sample application code with <see cref="TestLocks"/>. The page docs/testing.md shows the test of the timeout.</summary>
[Tier.Unit]
public sealed class PaymentTests : IDisposable
{
    private readonly TestLocks _locks = new();
    private readonly TestBank _bank = new();

    public void Dispose() => _locks.Dispose();

    [Fact]
    public async Task Payment_is_not_sent_while_another_caller_holds_the_lock()
    {
        using var otherHolder = _locks.Hold("order:42");

        Assert.False(await new Payments(_locks, _bank).TryPayAsync("42"));
        Assert.Empty(_bank.Payments);
    }

    [Fact]
    public async Task Payment_is_not_sent_after_its_lease_is_lost()
    {
        _bank.WhenAsked = () => _locks.Lose("order:42");   // Simulates an outage that lasts longer than the TTL.

        await Assert.ThrowsAsync<LockLostException>(() => new Payments(_locks, _bank).TryPayAsync("42"));
        Assert.Empty(_bank.Payments);
        Assert.Empty(_locks.Held);
    }

    #region testing-time
    [Fact]
    public async Task Payment_times_out_after_waiting_five_seconds_for_the_lock()
    {
        var time = new FakeTimeProvider();
        var locks = new TestLocks(time);
        using var otherHolder = locks.Hold("order:42");
        var payment = new Payments(locks, _bank).TryPayAsync("42", wait: TimeSpan.FromSeconds(5));

        time.Advance(TimeSpan.FromSeconds(4));
        Assert.False(payment.IsCompleted);

        time.Advance(TimeSpan.FromSeconds(1));
        Assert.False(await payment);
    }
    #endregion

    [Fact]
    public async Task Payment_is_sent_with_the_fencing_token_of_its_lease()
    {
        await new Payments(_locks, _bank).TryPayAsync("42");

        Assert.Equal([LockEventKind.Acquired, LockEventKind.Released], _locks.History.Select(happened => happened.Kind));
        Assert.Equal(_locks.History[0].Token, _bank.Payments.Single());
    }
}
