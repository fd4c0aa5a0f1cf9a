using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.DetachedLeases;
using RedisLocking.Diagnostics;
using RedisLocking.Leases;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using RedisLocking.Timing;
using StackExchange.Redis;

namespace RedisLocking.Tests.Leases;

/// <summary>
/// After a failover, a session's locks are verified on the new primary. A renewal that was sent to the previous primary might still be in flight, and
/// its failure must not postpone the check until the next renewal.
/// </summary>
[Tier.Unit]
public sealed class CheckDuringRenewalTests : IDisposable
{
    private const long RenewedReply = 1;

    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    // Long enough for the timing wheel to fire an entry that is due.
    private static readonly TimeSpan TimerDelay = TimeSpan.FromMilliseconds(10);

    private readonly ManualTime _time = new();
    private readonly MonotonicClock _clock;
    private readonly LockMetrics _metrics = new(factory: null);
    private readonly LeaseHost _host;
    private readonly FakeStore _store;
    private readonly LockEntry _entry;

    public CheckDuringRenewalTests()
    {
        _clock = new MonotonicClock(_time);
        _host = new LeaseHost(_clock, _metrics, NullLogger.Instance);
        _store = new FakeStore(_clock, _host);
        var sessionEntry = new LockEntry(
            new FakeStore(_clock, _host), "v1/a/1/x/1", new LeaseTerms(2 * Ttl, MaxHold: null), LeaseClock.GetDeadline(_clock.Now, 2 * Ttl));
        _store.Session = sessionEntry;
        _entry = new LockEntry(_store, "v1/a/1/x/2", new LeaseTerms(Ttl, MaxHold: null), LeaseClock.GetDeadline(_clock.Now, Ttl));
        _entry.AssignTo(new RedisLease(_entry, new FencingToken(1), leaseIndex: 0));
    }

    public void Dispose()
    {
        _host.Dispose();
        _metrics.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Check_that_becomes_due_during_a_renewal_is_sent_right_after_it(bool hasReply)
    {
        RequestCheck();
        _store.SentCount.ShouldBe(1);

        // The first call is still in flight, so the second check must wait for it.
        RequestCheck();
        _store.SentCount.ShouldBe(1);

        CompleteRenewal(hasReply);
        _time.Advance(TimerDelay);

        _store.SentCount.ShouldBe(2);

        // No further check is due after the second call completes.
        CompleteRenewal(hasReply);
        _time.Advance(TimerDelay);
        _store.SentCount.ShouldBe(2);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Check_that_becomes_due_while_the_reply_is_handled_is_still_sent(bool hasReply)
    {
        RequestCheck();
        var sentAt = _store.SentAt(_entry);
        _time.Advance(TimeSpan.FromSeconds(2));
        _store.WhileHandled = RequestCheck;

        CompleteRenewal(hasReply);
        if (hasReply)
            _entry.ExpiresAt.ShouldBe(LeaseClock.GetDeadline(sentAt, Ttl), "the TTL is measured from when the successful call was sent");
        _time.Advance(TimerDelay);

        _store.SentCount.ShouldBe(2);
    }

    private void RequestCheck()
    {
        _entry.RenewSoon();
        _time.Advance(TimerDelay);
    }

    private void CompleteRenewal(bool hasReply)
    {
        if (hasReply)
            _entry.OnReply(RenewedReply);
        else
            _entry.OnFailure(new StoreFailure("the client was closed", mayHaveRun: false, innerException: null));
    }

    /// <summary>A fake store whose replies are supplied by the test.</summary>
    private sealed class FakeStore(MonotonicClock clock, LeaseHost host) : ILockEntryOwner, ICallQueue
    {
        private TimeSpan _sentAt;

        public int SentCount { get; private set; }

        /// <summary>
        /// Gets or sets an action that runs once while a reply is being handled, when the entry reads <see cref="Kind"/> to count the renewal.
        /// </summary>
        public Action? WhileHandled { get; set; }

        public LeaseHost Host => host;

        public LockEntry? Session { get; set; }

        public ICallQueue Renewals => this;

        public LockKeys Keys { get; } = new KeySpace("locks").ForLock("order:42");

        public string Kind
        {
            get
            {
                var action = WhileHandled;
                WhileHandled = null;
                action?.Invoke();
                return "mutex";
            }
        }

        public void Send(BatchedCall call)
        {
            SentCount++;
            _sentAt = clock.Now;
        }

        public TimeSpan SentAt(BatchedCall call) => _sentAt;

        public void OnReleased(LockEntry entry) => throw new NotSupportedException();

        public void OnLost(LockEntry entry)
        {
        }

        public Task<bool> PinAsync(LockEntry entry, TimeSpan ttl) => throw new NotSupportedException();

        public Condition? GetPinCondition(LockEntry entry) => throw new NotSupportedException();

        public Task<Detachment> DetachAsync(LockEntry entry, TimeSpan ttl) => throw new NotSupportedException();

        public void Release(LockEntry entry, TaskCompletionSource<bool> result) => throw new NotSupportedException();
    }
}
