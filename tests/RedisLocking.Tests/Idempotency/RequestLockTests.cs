using RedisLocking.Core.Locks.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Idempotency;

/// <summary>Tests the single call that acquires the lock for an idempotency key and creates its records.</summary>
[Tier.Redis]
public sealed class RequestLockTests(RedisServerFixture redis) : IAsyncLifetime
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Content = [1], Response = [0, 255];
    private static readonly RecordToBegin[] Records = [new("key", Content, Day), new("own", Content, Day)];

    private readonly string _prefix = Providers.NewPrefix();
    private TcpProxy _network = null!;
    private RedisLockProvider _locks = null!;
    private RedisLockProvider _others = null!;

    public async ValueTask InitializeAsync()
    {
        _network = TcpProxy.Start(redis.Server.Port);
        _locks = Open(_network.Endpoint);
        _others = Open(redis.Server.ConnectionString);
        await _locks.UntilProbesCompleteAsync();

        // This call loads the script.
        await (await TryAcquireAsync([], "first")).Lease!.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _locks.DisposeAsync();
        await _others.DisposeAsync();
        await _network.DisposeAsync();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Combined_call_reads_and_writes_the_same_records_as_separate_calls(int seed)
    {
        var random = new Random(seed);
        for (var step = 0; step < 100; step++)
        {
            RecordToBegin[] records = [CreateRandomRecord("shared"), CreateRandomRecord("own")];
            var isContended = random.Next(4) == 0;
            await using var holder = isContended ? await _others.Mutex($"key{step}").AcquireAsync(TimeSpan.Zero) : null;

            var attempt = await TryAcquireAsync(records, $"key{step}");

            await using var lease = attempt.Lease;
            (lease is null).ShouldBe(holder is not null);
            foreach (var (record, found) in records.Zip(attempt.Records.ShouldNotBeNull()))
            {
                // The separate calls use a second record, which is the model for the record that the combined call uses.
                var model = new LockName($"model of {record.Name}");
                var expected = lease is null
                    ? await _others.Answers.FindAsync(model)
                    : await _others.Answers.BeginAsync(model, lease.FencingToken, record.Request, Day);
                Describe(found).ShouldBe(Describe(expected));
                Describe(await _others.Answers.FindAsync(record.Name)).ShouldBe(Describe(expected));

                // About one in five records of an acquired lock gets a stored response.
                if (lease is null || random.Next(5) > 0)
                    continue;
                foreach (var name in (LockName[])[record.Name, model])
                    await _others.Answers.KeepAsync(new(name, lease.FencingToken, record.Request, Response, Day));
            }
        }

        RecordToBegin CreateRandomRecord(string kind) => new($"{kind}{random.Next(15)}", new[] { (byte)random.Next(2) }, Day);
    }

    [Fact]
    public async Task Lock_and_records_have_separate_lifetimes()
    {
        await using var lease = (await TryAcquireAsync(Records)).Lease.ShouldNotBeNull();

        (await _others.Mutex("key").TryAcquireAsync()).ShouldBeNull();

        // The lock has the default TTL of 30 seconds, whereas the record is retained for a day.
        (await redis.Server.CliAsync("TTL", $"{_prefix}:{{key}}")).Number.ShouldBeInRange(1, 30);
        (await redis.Server.CliAsync("TTL", $"{_prefix}:{{own}}:answer")).Number.ShouldBeInRange(80_000, 86_400);
    }

    [Fact]
    public async Task Records_read_before_a_wait_are_discarded()
    {
        var holder = await _others.Mutex("key").AcquireAsync(TimeSpan.Zero);
        var waiting = TryAcquireAsync(Records, wait: TestTimeouts.LongOperation);
        await Eventually.BecomesTrueAsync(async () => (await redis.Server.CliAsync("EXISTS", $"{_prefix}:{{key}}:queue")).Number == 1, "the waiter is queued");

        await holder.DisposeAsync();

        await using var lease = (await waiting).Lease.ShouldNotBeNull();
        (await waiting).Records.ShouldBeNull();
    }

    [Fact]
    public async Task Lock_of_another_provider_is_acquired_without_the_records()
    {
        var attempt = await ((ILockingResponseStore)_locks.Answers).TryAcquireAsync(_others.Mutex("key"), Records, TimeSpan.Zero, CancellationToken.None);

        await using var lease = attempt.Lease.ShouldNotBeNull();
        attempt.Records.ShouldBeNull();
        (await _locks.Answers.FindAsync("own")).ShouldBeNull();
    }

    [Theory]
    [InlineData("{key}")]
    [InlineData("{own}:answer")]
    [NotOnGarnet]
    public async Task Key_with_foreign_data_fails_the_call_and_nothing_is_written(string key)
    {
        await redis.Server.CliAsync("SET", $"{_prefix}:{key}", "other data");

        await Should.ThrowAsync<LockUnavailableException>(() => TryAcquireAsync(Records));

        (await redis.Server.GetKeysAsync(_prefix)).ShouldBe([$"{_prefix}:token", $"{_prefix}:{key}"]);
    }

    [Fact]
    [Tier.System]
    public async Task After_a_lost_reply_the_request_holds_its_lock_and_can_begin_the_record_again()
    {
        var cut = _network.CutAfterNextRequestContaining(":answer");

        var attempt = await TryAcquireAsync(Records);

        await cut.WithTestTimeout();
        await using var lease = attempt.Lease.ShouldNotBeNull();
        attempt.Records.ShouldBeNull();
        (await _locks.Answers.BeginAsync("key", lease.FencingToken, Content, Day)).Token.ShouldBe(lease.FencingToken);
    }

    [Fact]
    [Tier.System]
    public async Task Delayed_call_does_not_take_over_the_records_of_the_next_request()
    {
        var late = _network.DetainNextRequestContaining(":answer");
        var retried = await TryAcquireAsync(Records);
        retried.Records.ShouldBeNull();
        await retried.Lease.ShouldNotBeNull().ReleaseAsync();
        await using var next = await _others.Mutex("key").AcquireAsync(TimeSpan.Zero);
        await _others.Answers.BeginAsync("key", next.FencingToken, Content, Day);

        await late.DeliverAsync().WithTestTimeout();

        (await _others.Answers.KeepAsync(new("key", next.FencingToken, Content, Response, Day))).ShouldBeTrue();
    }

    private static string Describe(AnswerRecord? record) =>
        record is null ? "none" : $"{record.Token} {Convert.ToHexString(record.Request.Span)} {Convert.ToHexString(record.Answer?.ToArray() ?? [])}";

    private RedisLockProvider Open(string server) =>
        Providers.Open(server, options =>
        {
            options.KeyPrefix = _prefix;
            options.OperationDeadline = TestTimeouts.ServerCall;
        });

    private Task<KeyAttempt> TryAcquireAsync(RecordToBegin[] records, string key = "key", TimeSpan wait = default) =>
        ((ILockingResponseStore)_locks.Answers).TryAcquireAsync(_locks.Mutex(key), records, wait, CancellationToken.None).WithTestTimeout();
}
