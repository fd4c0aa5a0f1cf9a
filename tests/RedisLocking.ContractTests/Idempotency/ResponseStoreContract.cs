using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Idempotency;

/// <summary>Verifies that the fencing token determines which request can run and store its response.</summary>
public abstract class ResponseStoreContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    private static readonly LockName Name = "idempotency:a";
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1, 0, 255, 13, 10];
    private static readonly byte[] OtherRequest = [1, 0, 255, 13, 11];
    private static readonly byte[] Response = [0, 1, 2, 254, 255];
    private static readonly byte[] OtherResponse = [7];

    private IAnswerStore Store => GetStore(Locks);

    private IAnswerStore OtherStore => GetStore(OtherLocks);

    [Fact]
    public async Task First_request_begins_the_record_and_its_stored_response_is_found()
    {
        (await Store.FindAsync(Name).WithTestTimeout()).ShouldBeNull();

        AssertRecord(await Store.BeginAsync(Name, new(5), Request, Day).WithTestTimeout(), token: 5, Request, response: null);
        AssertRecord(await OtherStore.FindAsync(Name).WithTestTimeout(), token: 5, Request, response: null);
        (await Store.KeepAsync(new(Name, new(5), Request, Response, Day)).WithTestTimeout()).ShouldBeTrue();

        AssertRecord(await OtherStore.FindAsync(Name).WithTestTimeout(), token: 5, Request, Response);

        // Later requests receive the stored record, whether or not they have the same content.
        AssertRecord(await OtherStore.BeginAsync(Name, new(6), Request, Day).WithTestTimeout(), token: 5, Request, Response);
        AssertRecord(await OtherStore.BeginAsync(Name, new(7), OtherRequest, Day).WithTestTimeout(), token: 5, Request, Response);
    }

    [Fact]
    public async Task Retry_takes_over_a_record_without_a_response_only_if_the_request_is_the_same()
    {
        await Store.BeginAsync(Name, new(5), Request, Day).WithTestTimeout();

        AssertRecord(await OtherStore.BeginAsync(Name, new(6), OtherRequest, Day).WithTestTimeout(), token: 5, Request, response: null);
        AssertRecord(await OtherStore.BeginAsync(Name, new(7), Request, Day).WithTestTimeout(), token: 7, Request, response: null);
    }

    [Fact]
    public async Task Request_that_lost_its_lock_cannot_store_a_response_after_the_next_request_has_started()
    {
        await Store.BeginAsync(Name, new(5), Request, Day).WithTestTimeout();
        await OtherStore.BeginAsync(Name, new(6), Request, Day).WithTestTimeout();

        (await Store.KeepAsync(new(Name, new(5), Request, Response, Day)).WithTestTimeout()).ShouldBeFalse();
        AssertRecord(await Store.FindAsync(Name).WithTestTimeout(), token: 6, Request, response: null);
        (await OtherStore.KeepAsync(new(Name, new(6), Request, OtherResponse, Day)).WithTestTimeout()).ShouldBeTrue();

        // The previous request also can't overwrite the response that the next request stored.
        (await Store.KeepAsync(new(Name, new(5), Request, Response, Day)).WithTestTimeout()).ShouldBeFalse();
        AssertRecord(await Store.BeginAsync(Name, new(5), Request, Day).WithTestTimeout(), token: 6, Request, OtherResponse);
    }

    [Fact]
    public async Task Request_with_a_lower_token_receives_the_record_of_the_request_that_already_started()
    {
        // The greatest integer that a Lua number can distinguish from both of its neighbors.
        const long greaterToken = 9_007_199_254_740_991;
        await Store.BeginAsync(Name, new(greaterToken), Request, Day).WithTestTimeout();

        var record = await OtherStore.BeginAsync(Name, new(greaterToken - 1), Request, Day).WithTestTimeout();

        AssertRecord(record, greaterToken, Request, response: null);
    }

    [TimedFact]
    public async Task Record_expires_after_its_retention_time()
    {
        await Store.BeginAsync(Name, new(5), Request, TimeSpan.FromMilliseconds(200)).WithTestTimeout();
        await Provider.PassAsync(TimeSpan.FromMilliseconds(300));
        await WaitForExpirationAsync();

        // The record expired while its request was running.
        (await Store.KeepAsync(new(Name, new(5), Request, Response, TimeSpan.FromMilliseconds(200))).WithTestTimeout()).ShouldBeTrue();
        await Provider.PassAsync(TimeSpan.FromMilliseconds(300));
        await WaitForExpirationAsync();
        AssertRecord(await Store.BeginAsync(Name, new(6), OtherRequest, Day).WithTestTimeout(), token: 6, OtherRequest, response: null);
    }

    [Fact]
    public async Task Stored_response_is_not_a_lock()
    {
        await Store.KeepAsync(new(Name, new(5), Request, Response, Day)).WithTestTimeout();

        (await Administration.ListAsync().WithTestTimeout()).Locks.ShouldBeEmpty();
        await using var lease = await Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithTestTimeout();
        AssertRecord(await Store.FindAsync(Name).WithTestTimeout(), token: 5, Request, Response);
    }

    private Task WaitForExpirationAsync() => Eventually.BecomesTrueAsync(async () => await OtherStore.FindAsync(Name) is null, "the record has expired");

    private static void AssertRecord(AnswerRecord? record, long token, byte[] request, byte[]? response)
    {
        record.ShouldNotBeNull().Token.Value.ShouldBe(token);
        record.IsOf(request).ShouldBeTrue();
        record.Answer?.ToArray().ShouldBe(response);
        record.Answer.HasValue.ShouldBe(response is not null);
    }

    private static IAnswerStore GetStore(ILockProvider locks) => (IAnswerStore)((IServiceProvider)locks).GetService(typeof(IAnswerStore))!;
}
