using RedisLocking.Acquisition;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits;

/// <summary>Tests the Redis scripts for read and write locks. A failed acquire returns the negated time, in milliseconds, until a holder expires.</summary>
[Tier.Redis]
public sealed class ReadWriteScriptTests(RedisServerFixture redis) : IAsyncLifetime
{
    private static readonly string ReaderA = PermitStore.CreateLeaseId("aaa", "1r");
    private static readonly string ReaderB = PermitStore.CreateLeaseId("bbb", "1r");
    private static readonly string ReaderC = PermitStore.CreateLeaseId("ccc", "1r");
    private static readonly string WriterA = PermitStore.CreateLeaseId("aaa", "2w");
    private static readonly string WriterB = PermitStore.CreateLeaseId("bbb", "2w");

    private readonly PermitStore _store = new(redis.Server);

    private RedisServer Server => redis.Server;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Readers_hold_the_lock_concurrently_with_separate_tokens()
    {
        var first = await _store.AcquireAsync(ReaderA);
        var second = await _store.AcquireAsync(ReaderB);

        second.ShouldBeGreaterThan(first);
        (await _store.GetHoldersAsync()).ShouldBe([ReaderA, ReaderB], ignoreOrder: true);
        (await Server.CliAsync("GET", _store.CounterKey)).Number.ShouldBe(second);
    }

    [Fact]
    public async Task Writer_is_rejected_until_the_last_reader_releases()
    {
        await _store.AcquireAsync(ReaderA);
        await _store.AcquireAsync(ReaderB);

        (await _store.AcquireAsync(WriterA)).ShouldBeInRange(-600_000, -1);
        await _store.ReleaseAsync(ReaderA);
        (await _store.AcquireAsync(WriterA)).ShouldBeInRange(-600_000, -1);
        await _store.ReleaseAsync(ReaderB);
        (await _store.AcquireAsync(WriterA)).ShouldBeGreaterThan(0);

        (await _store.AcquireAsync(ReaderC)).ShouldBeInRange(-600_000, -1);
        (await _store.AcquireAsync(WriterB)).ShouldBeInRange(-600_000, -1);
        (await _store.GetHoldersAsync()).ShouldBe([WriterA]);
    }

    [Fact]
    public async Task Acquires_of_the_same_lock_in_one_call_are_processed_in_order()
    {
        // Load the scripts first, because calls that fail with NOSCRIPT are resent in any order.
        await _store.AcquireAsync(ReaderA);
        await _store.ReleaseAsync(ReaderA);

        var replies = await Task.WhenAll(
            _store.AcquireAsync(ReaderA), _store.AcquireAsync(WriterA), _store.AcquireAsync(ReaderB), _store.AcquireAsync(ReaderC));

        replies[0].ShouldBeGreaterThan(0);
        replies[1].ShouldBeLessThan(0);
        replies[2].ShouldBeGreaterThan(replies[0]);
        replies[3].ShouldBeGreaterThan(replies[2]);
    }

    [Fact]
    public async Task Conflict_with_multiple_holders_reports_the_earliest_expiration()
    {
        await _store.AcquireAsync(ReaderA, ttl: 500_000);
        await _store.AcquireAsync(ReaderB, ttl: 180_000);

        (await _store.AcquireAsync(WriterA)).ShouldBeInRange(-180_000, -1);

        (await Server.CliAsync("PTTL", _store.Keys.Lock)).Number.ShouldBeInRange(180_001, 500_000);
    }

    [Fact]
    public async Task Reader_behind_a_waiting_writer_is_rejected()
    {
        await _store.AcquireAsync(ReaderA);
        (await _store.PollAsync(WriterA)).Status.ShouldBe(AcquireStatus.QueuedNotSubscribed);

        (await _store.AcquireAsync(ReaderB)).ShouldBeLessThan(0);
        (await _store.PollAsync(ReaderB)).WaitersAhead.ShouldBe(1);
    }

    [Fact]
    public async Task Reader_behind_a_dead_writer_acquires_the_lock()
    {
        await _store.AcquireAsync(ReaderA);

        // The writer joins the queue while it's subscribed, and counts as dead once its subscription is gone.
        await using (await _store.SubscribeAsync("bbb"))
            (await _store.PollAsync(WriterB)).Status.ShouldBe(AcquireStatus.Queued);
        await Eventually.BecomesTrueAsync(
            async () => (await Server.CliAsync("PUBSUB", "NUMSUB", $"{_store.Prefix}:wake:bbb")).Items[1].Number == 0, "the channel has no subscriber");

        (await _store.AcquireAsync(ReaderC)).ShouldBeGreaterThan(0);

        (await _store.GetWaitersAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Expired_holders_do_not_block_an_acquire()
    {
        await _store.AcquireAsync(ReaderA);
        await _store.AcquireAsync(ReaderB);
        await _store.ExpireAsync(ReaderA);
        await _store.ExpireAsync(ReaderB);

        (await _store.AcquireAsync(WriterA)).ShouldBeGreaterThan(0);

        (await _store.GetHoldersAsync()).ShouldBe([WriterA]);
        (await _store.RenewAsync(ReaderA)).ShouldBe(0);
        (await _store.ReleaseAsync(ReaderB)).ShouldBe(0);
    }

    [Fact]
    public async Task Releasing_the_writer_admits_all_readers_at_the_head_of_the_queue()
    {
        await _store.AcquireAsync(WriterA);
        await _store.PollAsync(ReaderA);
        await _store.PollAsync(ReaderB);
        await _store.PollAsync(WriterB);
        await _store.PollAsync(ReaderC);

        (await _store.ReleaseAsync(WriterA)).ShouldBe(2);

        (await _store.GetHoldersAsync()).ShouldBe([ReaderA, ReaderB], ignoreOrder: true);
        (await _store.GetWaitersAsync()).ShouldBe([WriterB, ReaderC]);
        (await Server.CliAsync("PTTL", _store.Keys.Lock)).Number.ShouldBeInRange(1, HandoffWindows.ExtendedMilliseconds);
    }

    [Fact]
    public async Task Releasing_the_last_reader_sends_a_handoff_message_to_the_writer()
    {
        await _store.AcquireAsync(ReaderA);
        await using var listening = await _store.SubscribeAsync("bbb");
        await _store.PollAsync(WriterB);

        (await _store.ReleaseAsync(ReaderA)).ShouldBe(2);

        var token = (await Server.CliAsync("GET", _store.CounterKey)).Text;
        (await listening.ReadAsync()).Texts.ShouldBe(
            ["message", $"{_store.Prefix}:wake:bbb", $"v1 {token} {HandoffWindows.ExtendedMilliseconds} {WriterB} {_store.Keys.Lock}"]);
    }

    [Fact]
    public async Task Duplicate_release_changes_nothing()
    {
        await _store.AcquireAsync(ReaderA);
        await _store.AcquireAsync(ReaderB);

        (await _store.ReleaseAsync(ReaderA)).ShouldBe(1);
        (await _store.ReleaseAsync(ReaderA)).ShouldBe(0);

        (await _store.GetHoldersAsync()).ShouldBe([ReaderB]);
    }

    [Fact]
    public async Task Releasing_the_last_reader_deletes_the_lock_key()
    {
        await _store.AcquireAsync(ReaderA);

        (await _store.ReleaseAsync(ReaderA)).ShouldBe(1);

        (await Server.GetKeysAsync(_store.Prefix)).ShouldBe([_store.CounterKey]);
    }

    [Fact]
    public async Task Renew_resets_the_TTL_and_does_not_recreate_a_deleted_lock()
    {
        await _store.AcquireAsync(ReaderA, ttl: 120_000);

        (await _store.RenewAsync(ReaderA)).ShouldBe(1);
        (await Server.CliAsync("PTTL", _store.Keys.Lock)).Number.ShouldBeInRange(300_000, 600_000);
        await Server.CliAsync("DEL", _store.Keys.Lock);
        (await _store.RenewAsync(ReaderA)).ShouldBe(0);

        (await Server.CliAsync("EXISTS", _store.Keys.Lock)).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Extend_issues_a_new_token_only_to_a_holder()
    {
        var token = await _store.AcquireAsync(ReaderA);

        (await _store.ExtendAsync(ReaderA)).Token.ShouldBeGreaterThan(token);
        (await _store.ExtendAsync(ReaderB)).IsHeld.ShouldBeFalse();
    }

    [Fact]
    public async Task Joining_in_one_call_queues_in_order_and_reports_the_number_of_waiters_ahead()
    {
        await using var listening = await _store.SubscribeAsync("bbb");
        var replies = await _store.JoinInOneCallAsync(WriterA, ReaderA, WriterB, ReaderC);

        replies.Select(reply => reply.Status).ShouldBe(
            [AcquireStatus.Granted, AcquireStatus.QueuedNotSubscribed, AcquireStatus.Queued, AcquireStatus.QueuedNotSubscribed]);
        replies.Select(reply => reply.WaitersAhead).ShouldBe([0, 0, 1, 2]);
        replies[1].TokenOrTtl.ShouldBeInRange(300_000, 600_000);
        (await _store.GetWaitersAsync()).ShouldBe([ReaderA, WriterB, ReaderC]);
        (await Server.CliAsync("PTTL", _store.Keys.Queue)).Number.ShouldBeInRange(20_000, 30_000);
    }

    [Fact]
    public async Task Repeated_poll_keeps_the_queue_position_and_reports_the_acquisition()
    {
        await _store.AcquireAsync(WriterA);
        await _store.PollAsync(WriterB);
        await _store.PollAsync(ReaderC);

        (await _store.PollAsync(WriterB, joins: false)).WaitersAhead.ShouldBe(0);
        await _store.ReleaseAsync(WriterA);
        (await _store.PollAsync(WriterB, joins: false)).Status.ShouldBe(AcquireStatus.Granted);

        (await _store.GetWaitersAsync()).ShouldBe([ReaderC]);
        (await Server.CliAsync("PTTL", _store.Keys.Lock)).Number.ShouldBeGreaterThan(300_000);
    }

    [Fact]
    public async Task Poll_reports_a_missing_queue_entry() =>
        (await _store.PollAsync(WriterB, joins: false)).Status.ShouldBe(AcquireStatus.NotInQueue);

    [Fact]
    public async Task Poll_by_any_waiter_admits_the_first_waiter_when_the_holders_have_expired()
    {
        await _store.AcquireAsync(WriterA);
        await _store.PollAsync(WriterB);
        await _store.PollAsync(ReaderC);
        await _store.ExpireAsync(WriterA);

        (await _store.PollAsync(ReaderC, joins: false)).Status.ShouldBe(AcquireStatus.QueuedNotSubscribed);

        (await _store.GetHoldersAsync()).ShouldBe([WriterB]);
    }

    [Fact]
    public async Task Writer_that_leaves_the_head_of_the_queue_admits_the_readers_behind_it()
    {
        await _store.AcquireAsync(ReaderA);
        await _store.PollAsync(WriterB);
        await _store.PollAsync(ReaderB);
        await _store.PollAsync(ReaderC);

        (await _store.LeaveAsync(WriterB)).ShouldBeFalse();

        (await _store.GetHoldersAsync()).ShouldBe([ReaderA, ReaderB, ReaderC], ignoreOrder: true);
        (await Server.CliAsync("EXISTS", _store.Keys.Queue)).Number.ShouldBe(0);
    }

    [Fact]
    public async Task Leave_by_a_holder_releases_its_lease_and_is_idempotent()
    {
        await _store.AcquireAsync(WriterA);
        await _store.PollAsync(WriterB);

        (await _store.LeaveAsync(WriterA)).ShouldBeTrue();
        (await _store.LeaveAsync(WriterA)).ShouldBeFalse();

        (await _store.GetHoldersAsync()).ShouldBe([WriterB]);
    }

    [Fact]
    public async Task Handoff_to_more_waiters_than_one_call_serves_continues_on_the_next_poll()
    {
        await _store.AcquireAsync(WriterA);
        await _store.PollAsync(PermitStore.CreateLeaseId("many", "1r"));
        for (var reader = 2; reader <= 300; reader++)
            await Server.CliAsync("ZADD", _store.Keys.Queue, $"{reader}", PermitStore.CreateLeaseId("many", $"{reader}r"));

        // One call admits at most 256 waiters.
        await _store.ReleaseAsync(WriterA);
        (await _store.GetHoldersAsync()).Length.ShouldBe(256);
        await _store.PollAsync(PermitStore.CreateLeaseId("many", "300r"), joins: false);

        (await _store.GetHoldersAsync()).Length.ShouldBe(300);
    }

    [Fact]
    public async Task Handoff_with_an_invalid_counter_keeps_the_waiter_in_the_queue()
    {
        await _store.AcquireAsync(WriterA);
        await _store.PollAsync(WriterB);
        await Server.CliAsync("SET", _store.CounterKey, "foreign text");

        (await _store.ReleaseAsync(WriterA)).ShouldBe(1);

        (await _store.GetWaitersAsync()).ShouldBe([WriterB]);
    }

    [Theory]
    [InlineData("v1/machine/1/zzz/1", "the lock is held as a mutex but was requested as a reader-writer lock")]
    [InlineData("foreign text", "the lock holds what this version did not write")]
    public async Task Acquire_fails_and_changes_nothing_when_the_key_is_a_mutex_or_a_foreign_string(string value, string message)
    {
        await Server.CliAsync("SET", _store.Keys.Lock, value);

        (await Should.ThrowAsync<StoreFailure>(() => _store.AcquireAsync(ReaderA))).Message.ShouldStartWith(message);
        (await Should.ThrowAsync<StoreFailure>(() => _store.PollAsync(ReaderA))).Message.ShouldStartWith(message);
        (await _store.RenewAsync(ReaderA)).ShouldBe(0);
        (await _store.ReleaseAsync(ReaderA)).ShouldBe(0);
        (await _store.LeaveAsync(ReaderA)).ShouldBeFalse();

        (await Server.CliAsync("GET", _store.Keys.Lock)).Text.ShouldBe(value);
        (await Server.GetKeysAsync(_store.Prefix)).ShouldBe([_store.Keys.Lock]);
    }

    [Fact]
    public async Task Acquire_fails_and_changes_nothing_when_the_key_is_a_foreign_sorted_set()
    {
        await Server.CliAsync("ZADD", _store.Keys.Lock, "99999999999999", "a member");

        (await Should.ThrowAsync<StoreFailure>(() => _store.AcquireAsync(ReaderA))).Message.ShouldStartWith("the lock holds what this version did not write");

        (await Server.CliAsync("ZRANGE", _store.Keys.Lock, "0", "-1")).Texts.ShouldBe(["a member"]);
    }
}
