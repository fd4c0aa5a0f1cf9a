using Microsoft.Extensions.Time.Testing;

namespace RedisLocking.Testing.Tests;

[Tier.Unit]
public sealed class HistoryTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly TestLocks _locks;

    public HistoryTests() => _locks = new TestLocks(_time);

    public ValueTask DisposeAsync() => _locks.DisposeAsync();

    [Fact]
    public async Task History_records_the_acquisition_and_release_with_their_time_and_token()
    {
        var startedAt = _time.GetUtcNow();
        var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        _time.Advance(TimeSpan.FromSeconds(2));

        await lease.ReleaseAsync();
        await lease.ReleaseAsync(); // A second release must not add an event.

        _locks.History.ShouldBe(
        [
            new LockEvent(LockEventKind.Acquired, "order:42", lease.FencingToken, startedAt),
            new LockEvent(LockEventKind.Released, "order:42", lease.FencingToken, startedAt + TimeSpan.FromSeconds(2)),
        ]);
    }

    [Fact]
    public async Task History_records_each_lock_of_AllOf()
    {
        var lease = await _locks.AllOf("a", "b").AcquireAsync(TimeSpan.Zero);
        await lease.ReleaseAsync();

        _locks.History.Select(lockEvent => $"{lockEvent.Kind} {lockEvent.Name}").ShouldBe(["Acquired a", "Acquired b", "Released a", "Released b"]);
    }

    [Fact]
    public async Task History_records_a_lease_that_reached_MaxHold_as_lost()
    {
        var lease = await _locks.Mutex("order:42", new LeaseOptions { MaxHold = TimeSpan.FromSeconds(5) }).AcquireAsync(TimeSpan.Zero);
        var lost = lease.Lost;

        _time.Advance(TimeSpan.FromSeconds(5));

        lost.IsCancellationRequested.ShouldBeTrue();
        _locks.History[^1].Kind.ShouldBe(LockEventKind.Lost);
        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldNotBeNull();
    }

    [Fact]
    public async Task History_event_formats_as_one_readable_line()
    {
        await using var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        (await _locks.Mutex("order:42").TryAcquireAsync()).ShouldBeNull();

        _locks.History.Select(lockEvent => lockEvent.ToString()).ShouldBe([$"Acquired order:42 #{lease.FencingToken}", "Refused order:42"]);
    }

    [Fact]
    public async Task History_returns_a_snapshot()
    {
        var before = _locks.History;

        await using var lease = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);

        before.ShouldBeEmpty();
    }

    [Fact]
    public async Task Held_lists_one_name_per_holder_in_acquisition_order()
    {
        await using var firstPermit = await _locks.Semaphore("smtp", permits: 2).AcquireAsync(TimeSpan.Zero);
        await using var mutex = await _locks.Mutex("order:42").AcquireAsync(TimeSpan.Zero);
        await using var secondPermit = await _locks.Semaphore("smtp", permits: 2).AcquireAsync(TimeSpan.Zero);

        _locks.Held.Select(name => name.Value).ShouldBe(["smtp", "order:42", "smtp"]);
    }

    [Fact]
    public async Task Disposed_TestLocks_throws_ObjectDisposedException_with_its_name()
    {
        await _locks.DisposeAsync();

        Should.Throw<ObjectDisposedException>(() => _locks.Mutex("order:42")).ObjectName.ShouldBe("RedisLocking.Testing.TestLocks");
    }

    [Fact]
    public async Task AllOf_rejects_locks_of_another_TestLocks_instance()
    {
        await using var otherProvider = new TestLocks();

        Should.Throw<ArgumentException>(() => _locks.AllOf(_locks.Mutex("a"), otherProvider.Mutex("b"))).Message.ShouldContain("belongs to another provider");
    }
}
