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

    private readonly RequestNote _request = new(Key, [1]), _other = new(Key, [2]);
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
    public async Task A_request_does_not_take_its_own_note_for_that_of_another()
    {
        var cut = _network.CutAfterNextRequestContaining(Key);

        (await BeginAsync(_request)).ShouldBeNull();

        await cut.WithPatience();
        (await BeginAsync(_other)).ShouldBe(_request.Begun);
    }

    [Fact]
    public async Task A_late_removal_leaves_the_record_of_the_next_request()
    {
        await BeginAsync(_request);
        var first = _network.DetainNextRequestContaining(Key);
        await _records.ForgetAsync(_request).WithPatience();
        (await BeginAsync(_other)).ShouldBeNull();

        (await RecordAfterAsync(first)).ShouldBe(_other.Begun);
    }

    [Fact]
    public async Task A_late_note_does_not_bring_a_forgotten_request_back()
    {
        var first = _network.DetainNextRequestContaining(Key);
        await BeginAsync(_request);
        await _records.ForgetAsync(_request).WithPatience();

        (await RecordAfterAsync(first)).ShouldBeNull();
    }

    [Fact]
    public async Task A_late_outcome_does_not_bring_a_forgotten_request_back()
    {
        await BeginAsync(_request);
        var first = _network.DetainNextRequestContaining(Key);
        await _records.FinishAsync(_request, [3], Hour).WithPatience();
        await _records.ForgetAsync(_request).WithPatience();

        (await RecordAfterAsync(first)).ShouldBeNull();
    }

    [Fact]
    public async Task A_request_that_was_refused_is_not_noted_later()
    {
        await BeginAsync(_other);
        var first = _network.DetainNextRequestContaining(Key);
        (await BeginAsync(_request)).ShouldBe(_other.Begun);
        await _records.ForgetAsync(_other).WithPatience();

        (await RecordAfterAsync(first)).ShouldBeNull();
    }

    [Fact]
    public async Task A_request_whose_calls_were_all_answered_leaves_no_key()
    {
        await BeginAsync(_request);
        await _records.ForgetAsync(_request).WithPatience();

        (await Server.CliAsync("DBSIZE")).Number.ShouldBe(0);
    }

    private Task<byte[]?> BeginAsync(RequestNote note) => _records.BeginAsync(note, Hour, CancellationToken.None).WithPatience();

    private async Task<byte[]?> RecordAfterAsync(DetainedRequest late)
    {
        await late.DeliverAsync().WithPatience();
        return await _records.FindAsync(Key, CancellationToken.None).WithPatience();
    }
}
