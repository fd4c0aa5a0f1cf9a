using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using RedisLocking.Server.Idempotency;
using RedisLocking.Server.Stores;
using RedisLocking.TestSupport;

namespace RedisLocking.Server.Tests.Idempotency;

/// <summary>Tests idempotency records when the connection drops during a call and the original command reaches Redis late.</summary>
[Tier.System]
public sealed class LateRecordTests : DedicatedRedisTestBase
{
    private const string Key = "order-42";

    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly RecordEntry _request = new(Key, [1]);
    private readonly RecordEntry _other = new(Key, [2]);
    private readonly Cleanups _cleanups = new(TimeProvider.System, NullLogger<Cleanups>.Instance);
    private TcpProxy _network = null!;
    private StoreConnection _connection = null!;
    private RedisIdempotencyRecords _records = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        _network = DisposeAfterTest(TcpProxy.Start(Server.Port));
        var options = new RedisLockOptions { ConnectionString = _network.Endpoint, OperationDeadline = TimeSpan.FromMinutes(1) };
        _connection = DisposeAfterTest(new StoreConnection(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance));
        _records = new RedisIdempotencyRecords(_connection, _cleanups);
    }

    public override async ValueTask DisposeAsync()
    {
        _cleanups.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Retried_write_does_not_treat_its_own_record_as_a_duplicate()
    {
        var cut = _network.CutAfterNextRequestContaining(Key);

        (await BeginAsync(_request)).ShouldBeNull();

        await cut.WithTestTimeout();
        (await BeginAsync(_other)).ShouldBe(_request.StartValue);
    }

    [Fact]
    public async Task Late_removal_does_not_delete_the_record_of_the_next_request()
    {
        await BeginAsync(_request);
        var delayed = _network.DetainNextRequestContaining(Key);
        await _records.RemoveAsync(_request).WithTestTimeout();
        (await BeginAsync(_other)).ShouldBeNull();

        (await DeliverAndReadRecordAsync(delayed)).ShouldBe(_other.StartValue);
    }

    [Fact]
    public async Task Late_initial_write_does_not_restore_a_removed_record()
    {
        var delayed = _network.DetainNextRequestContaining(Key);
        await BeginAsync(_request);
        await _records.RemoveAsync(_request).WithTestTimeout();

        (await DeliverAndReadRecordAsync(delayed)).ShouldBeNull();
    }

    [Fact]
    public async Task Late_outcome_does_not_restore_a_removed_record()
    {
        await BeginAsync(_request);
        var delayed = _network.DetainNextRequestContaining(Key);
        await _records.FinishAsync(_request, [3], Hour).WithTestTimeout();
        await _records.RemoveAsync(_request).WithTestTimeout();

        (await DeliverAndReadRecordAsync(delayed)).ShouldBeNull();
    }

    [Fact]
    public async Task Late_write_does_not_record_a_rejected_request()
    {
        await BeginAsync(_other);
        var delayed = _network.DetainNextRequestContaining(Key);
        (await BeginAsync(_request)).ShouldBe(_other.StartValue);
        await _records.RemoveAsync(_other).WithTestTimeout();

        (await DeliverAndReadRecordAsync(delayed)).ShouldBeNull();
    }

    [Fact]
    public async Task Removed_record_leaves_no_key_when_no_call_was_retried()
    {
        await BeginAsync(_request);
        await _records.RemoveAsync(_request).WithTestTimeout();

        (await Server.CliAsync("DBSIZE")).Number.ShouldBe(0);
    }

    private Task<byte[]?> BeginAsync(RecordEntry entry) => _records.BeginAsync(entry, Hour, CancellationToken.None).WithTestTimeout();

    private async Task<byte[]?> DeliverAndReadRecordAsync(DetainedRequest late)
    {
        await late.DeliverAsync().WithTestTimeout();
        return await _records.FindAsync(Key, CancellationToken.None).WithTestTimeout();
    }
}
