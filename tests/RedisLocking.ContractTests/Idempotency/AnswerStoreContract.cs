using RedisLocking.ContractTests.Providers;
using RedisLocking.TestSupport;

namespace RedisLocking.ContractTests.Idempotency;

/// <summary>Verifies that the fencing token determines which request can run and store its response.</summary>
public abstract class AnswerStoreContract<TFixture>(TFixture fixture) : ProviderContract(fixture), IClassFixture<TFixture>
    where TFixture : ProviderFixture
{
    private static readonly LockName Name = "idempotency:a";
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1, 0, 255, 13, 10], OtherRequest = [1, 0, 255, 13, 11], Answer = [0, 1, 2, 254, 255], OtherAnswer = [7];

    private IAnswerStore Answers => Of(Locks);

    private IAnswerStore OtherAnswers => Of(OtherLocks);

    [Fact]
    public async Task The_first_request_begins_and_its_answer_is_found()
    {
        (await Answers.FindAsync(Name).WithPatience()).ShouldBeNull();

        ShouldBe(await Answers.BeginAsync(Name, new(5), Request, Day).WithPatience(), 5, Request, answer: null);
        ShouldBe(await OtherAnswers.FindAsync(Name).WithPatience(), 5, Request, answer: null);
        (await Answers.KeepAsync(new(Name, new(5), Request, Answer, Day)).WithPatience()).ShouldBeTrue();

        ShouldBe(await OtherAnswers.FindAsync(Name).WithPatience(), 5, Request, Answer);
        ShouldBe(await OtherAnswers.BeginAsync(Name, new(6), Request, Day).WithPatience(), 5, Request, Answer);
        ShouldBe(await OtherAnswers.BeginAsync(Name, new(7), OtherRequest, Day).WithPatience(), 5, Request, Answer);
    }

    [Fact]
    public async Task A_request_after_one_without_an_answer_begins_if_it_is_the_same()
    {
        await Answers.BeginAsync(Name, new(5), Request, Day).WithPatience();

        ShouldBe(await OtherAnswers.BeginAsync(Name, new(6), OtherRequest, Day).WithPatience(), 5, Request, answer: null);
        ShouldBe(await OtherAnswers.BeginAsync(Name, new(7), Request, Day).WithPatience(), 7, Request, answer: null);
    }

    [Fact]
    public async Task A_request_that_lost_its_lock_stores_no_answer_once_the_next_one_has_begun()
    {
        await Answers.BeginAsync(Name, new(5), Request, Day).WithPatience();
        await OtherAnswers.BeginAsync(Name, new(6), Request, Day).WithPatience();

        (await Answers.KeepAsync(new(Name, new(5), Request, Answer, Day)).WithPatience()).ShouldBeFalse();
        ShouldBe(await Answers.FindAsync(Name).WithPatience(), 6, Request, answer: null);
        (await OtherAnswers.KeepAsync(new(Name, new(6), Request, OtherAnswer, Day)).WithPatience()).ShouldBeTrue();
        (await Answers.KeepAsync(new(Name, new(5), Request, Answer, Day)).WithPatience()).ShouldBeFalse();
        ShouldBe(await Answers.BeginAsync(Name, new(5), Request, Day).WithPatience(), 6, Request, OtherAnswer);
    }

    [Fact]
    public async Task A_request_that_begins_after_a_later_one_sees_its_token()
    {
        await Answers.BeginAsync(Name, new(9_007_199_254_740_991), Request, Day).WithPatience();

        ShouldBe(await OtherAnswers.BeginAsync(Name, new(9_007_199_254_740_990), Request, Day).WithPatience(), 9_007_199_254_740_991, Request, answer: null);
    }

    [TimedFact]
    public async Task An_answer_is_kept_for_its_time()
    {
        await Answers.BeginAsync(Name, new(5), Request, TimeSpan.FromMilliseconds(200)).WithPatience();
        await Provider.PassAsync(TimeSpan.FromMilliseconds(300));
        await GoneAsync();

        // The record expired while its request was running.
        (await Answers.KeepAsync(new(Name, new(5), Request, Answer, TimeSpan.FromMilliseconds(200))).WithPatience()).ShouldBeTrue();
        await Provider.PassAsync(TimeSpan.FromMilliseconds(300));
        await GoneAsync();
        ShouldBe(await Answers.BeginAsync(Name, new(6), OtherRequest, Day).WithPatience(), 6, OtherRequest, answer: null);
    }

    [Fact]
    public async Task An_answer_is_no_lock()
    {
        await Answers.KeepAsync(new(Name, new(5), Request, Answer, Day)).WithPatience();

        (await Administration.ListAsync().WithPatience()).Locks.ShouldBeEmpty();
        await using var lease = await Locks.Mutex(Name).AcquireAsync(TimeSpan.Zero).WithPatience();
        ShouldBe(await Answers.FindAsync(Name).WithPatience(), 5, Request, Answer);
    }

    private Task GoneAsync() => Eventually.BecomesTrueAsync(async () => await OtherAnswers.FindAsync(Name) is null, "the record has expired");

    private static void ShouldBe(AnswerRecord? record, long token, byte[] request, byte[]? answer)
    {
        record.ShouldNotBeNull().Token.Value.ShouldBe(token);
        record.IsOf(request).ShouldBeTrue();
        record.Answer?.ToArray().ShouldBe(answer);
        record.Answer.HasValue.ShouldBe(answer is not null);
    }

    private static IAnswerStore Of(ILockProvider locks) => (IAnswerStore)((IServiceProvider)locks).GetService(typeof(IAnswerStore))!;
}
