using RedisLocking.TestSupport;

namespace RedisLocking.Testing.Tests.Faults;

[Tier.Unit]
public sealed class DelayTests : IAsyncDisposable
{
    private static readonly TimeSpan Latency = TimeSpan.FromSeconds(3);

    private readonly ManualTime _time = new();
    private readonly TestLocks _locks;

    public DelayTests() => _locks = new TestLocks(_time);

    public static TheoryData<Kind> AllKinds => Kinds.All;

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Theory]
    [MemberData(nameof(AllKinds))]
    public async Task Delay_postpones_the_result_of_acquire_and_release(Kind kind)
    {
        using var slow = _locks.Delay("order:42", Latency);
        var acquiring = _locks.CreateOrderLock(kind).TryAcquireAsync().AsTask();
        _time.Advance(Latency - TimeSpan.FromTicks(1));
        acquiring.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromTicks(1));
        var lease = (await acquiring.WithTestTimeout()).ShouldNotBeNull();

        var releasing = lease.ReleaseAsync().AsTask();
        _time.Advance(Latency - TimeSpan.FromTicks(1));
        releasing.IsCompleted.ShouldBeFalse();
        _time.Advance(TimeSpan.FromTicks(1));

        (await releasing.WithTestTimeout()).ShouldBeTrue();
    }

    [Fact]
    public async Task Delay_counts_toward_the_wait()
    {
        using var otherHolder = _locks.Hold("order:42");
        using var slow = _locks.Delay(Latency);
        var startedAt = _time.GetTimestamp();
        var waiting = _locks.Mutex("order:42").TryAcquireAsync(Latency + Latency).AsTask();

        _time.Advance(Latency);
        await _time.UntilArmedAsync();
        _time.Advance(Latency);

        (await waiting.WithTestTimeout()).ShouldBeNull();
        _time.GetElapsedTime(startedAt).ShouldBe(Latency + Latency);
    }

    [Fact]
    public async Task Delayed_acquire_can_be_canceled()
    {
        using var slow = _locks.Delay("order:42", Latency);
        using var cancellation = new CancellationTokenSource();
        var acquiring = _locks.Mutex("order:42").TryAcquireAsync(cancellation.Token).AsTask();

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => acquiring.WithTestTimeout());
        _locks.Held.ShouldBeEmpty();
    }

    [Fact]
    public async Task Delay_no_longer_applies_after_it_is_disposed()
    {
        _locks.Delay("order:42", Latency).Dispose();

        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public void Delay_rejects_a_negative_duration()
    {
        Should.Throw<ArgumentOutOfRangeException>(() => _locks.Delay(TimeSpan.FromTicks(-1))).ParamName.ShouldBe("delay");
        Should.Throw<ArgumentOutOfRangeException>(() => _locks.Delay("order:42", TimeSpan.FromTicks(-1))).ParamName.ShouldBe("delay");
    }
}
