using System.Text;
using Microsoft.AspNetCore.Http;
using RedisLocking.AspNetCore.Idempotency;
using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Tests the interleavings of paused requests, twin endpoints, and record expiration.</summary>
[Tier.Unit]
public sealed class RequestRecordsTests : IDisposable
{
    private static readonly TimeSpan KeepFor = TimeSpan.FromHours(24);

    private readonly ManualTime _time = new();
    private readonly InMemoryLockProvider _locks;

    public RequestRecordsTests() => _locks = new InMemoryLockProvider(timeProvider: _time);

    public void Dispose() => _locks.Dispose();

    [Theory]
    [InlineData("billing", "other bytes")]
    [InlineData("shipping", "bytes")]
    [InlineData("shipping", "other bytes")]
    public async Task Paused_request_cannot_store_its_response_after_a_newer_request_starts(string application, string bytes)
    {
        var paused = CreateRequest("billing");
        var next = CreateRequest(application, bytes);
        var pausedVerdict = await BeginAsync(paused, token: 1);

        (await BeginAsync(next, token: 2)).ShouldBeOfType<Verdict.Run>();

        (await StoreAsync(paused, pausedVerdict, token: 1)).ShouldBeFalse();
    }

    [Fact]
    public async Task Request_with_an_older_fencing_token_does_not_run()
    {
        await BeginAsync(CreateRequest("billing"), token: 2);

        (await BeginAsync(CreateRequest("billing", "other bytes"), token: 1)).ShouldBeOfType<Verdict.Busy>();
    }

    [Fact]
    public async Task Stored_responses_of_twin_endpoints_expire_independently()
    {
        var billing = CreateRequest("billing");
        var shipping = CreateRequest("shipping");
        var billingVerdict = await BeginAsync(billing, token: 1);
        await StoreAsync(billing, billingVerdict, token: 1);
        _time.Advance(KeepFor * 0.9);
        var shippingVerdict = await BeginAsync(shipping, token: 2);
        await StoreAsync(shipping, shippingVerdict, token: 2);

        // After this, only billing's response is older than KeepFor.
        _time.Advance(KeepFor * 0.9);

        (await BeginAsync(shipping, token: 3)).ShouldBeOfType<Verdict.Replay>().Response.Origin!.Application.ShouldBe("shipping");
        (await BeginAsync(billing, token: 4)).ShouldBeOfType<Verdict.Run>();
    }

    [Fact]
    public async Task Key_can_be_reused_after_its_response_expires_despite_a_recent_replay()
    {
        var first = CreateRequest("billing");
        var firstVerdict = await BeginAsync(first, token: 1);
        await StoreAsync(first, firstVerdict, token: 1);

        // A replay renews the endpoint-scoped record, so that record outlives the response.
        _time.Advance(KeepFor * 0.9);
        (await BeginAsync(first, token: 2)).ShouldBeOfType<Verdict.Replay>();
        _time.Advance(KeepFor * 0.2);

        (await BeginAsync(CreateRequest("billing", "other bytes", "other content"), token: 3)).ShouldBeOfType<Verdict.Run>();
    }

    private static IdempotentRequest CreateRequest(string application, string bytes = "bytes", string content = "content") => new(
        Caller: "",
        new EndpointIdentity(application, new Endpoint(null, null, "/events"), []),
        new RecordAddress(new RecordKey("shared"), Encoding.UTF8.GetBytes(bytes)),
        new RecordAddress(new RecordKey(application), Encoding.UTF8.GetBytes(content)));

    private Task<Verdict> BeginAsync(IdempotentRequest request, long token) =>
        new RequestRecords(_locks.Answers, request, KeepFor)
            .BeginAndGetVerdictAsync(new FakeLease(new FencingToken(token)), prefetched: null, CancellationToken.None);

    private ValueTask<bool> StoreAsync(IdempotentRequest request, Verdict verdict, long token)
    {
        var run = verdict.ShouldBeOfType<Verdict.Run>();
        var lease = new FakeLease(new FencingToken(token));
        var writer = new ResponseWriter(_locks.Answers, retry: null, lease.Lost);
        var pending = new PendingResponse(writer, new IdempotencyPolicy(), request, run.Record, lease);
        return pending.StoreAsync(new StoredResponse(200, [], Array.Empty<byte>()));
    }

    private sealed record FakeLease(FencingToken FencingToken) : ILockLease
    {
        public LockName Name => "key";

        public string LeaseId => $"{FencingToken}";

        public CancellationToken Lost => CancellationToken.None;

        public void ThrowIfLost() => Lost.ThrowIfCancellationRequested();

        public ValueTask<bool> ReleaseAsync() => new(true);

        public ValueTask<LeaseHandle> DetachAsync(TimeSpan? ttl = null, CancellationToken cancellationToken = default) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
