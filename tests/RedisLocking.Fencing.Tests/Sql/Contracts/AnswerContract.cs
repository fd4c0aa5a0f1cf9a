using System.Data.Common;
using System.Security.Cryptography;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Verifies that a response and its data are committed atomically, and that the newest request takes precedence.</summary>
public abstract class AnswerContract(Driver driver)
{
    private static readonly LockName Name = "idempotency:a";
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly byte[] Request = [1, 0, 255], OtherRequest = [1, 0, 254], Answer = [0, 128, 255];

    [Fact]
    public async Task An_answer_is_committed_with_its_data()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var store = database.Answers;
        (await store.BeginAsync(Name, new(5), Request, Day)).Token.Value.ShouldBe(5);

        await WriteAsync(database, token: 5, commits: false);
        (await store.FindAsync(Name)).ShouldNotBeNull().Answer.HasValue.ShouldBeFalse();
        (await database.TokensAsync()).ShouldBeEmpty();

        await WriteAsync(database, token: 5, commits: true);
        var record = await store.BeginAsync(Name, new(6), Request, Day);
        (record.Token.Value, record.IsOf(Request)).ShouldBe((5, true));
        record.Answer!.Value.ToArray().ShouldBe(Answer);
        (await database.TokensAsync()).ShouldBe([5]);
    }

    [Fact]
    public async Task A_request_that_lost_its_lock_commits_nothing_once_the_next_one_has_begun()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var store = database.Answers;
        await store.BeginAsync(Name, new(5), Request, Day);
        await store.BeginAsync(Name, new(6), Request, Day);

        (await WriteAsync(database, token: 5, commits: true).ShouldThrowAsync<LockLostException>()).Message.ShouldContain("idempotent_answers");
        (await store.KeepAsync(new AnswerToKeep(Name, new(5), Request, Answer, Day))).ShouldBeFalse();
        await WriteAsync(database, token: 6, commits: true);

        (await database.TokensAsync()).ShouldBe([6]);
    }

    [Fact]
    public async Task A_key_belongs_to_one_request_until_its_record_ends()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var store = database.Answers;
        (await store.FindAsync(Name)).ShouldBeNull();
        (await store.KeepAsync(new AnswerToKeep(Name, new(5), Request, Answer, Day))).ShouldBeTrue();

        (await store.BeginAsync(Name, new(6), OtherRequest, Day)).IsOf(Request).ShouldBeTrue();
        await database.ExecuteAsync($"UPDATE idempotent_answers SET ends_at = {driver.DaysAgo(1)}");

        (await store.FindAsync(Name)).ShouldBeNull();
        var record = await store.BeginAsync(Name, new(7), OtherRequest, Day);
        (record.Token.Value, record.IsOf(OtherRequest), record.Answer.HasValue).ShouldBe((7, true, false));
    }

    [Fact]
    public async Task A_request_after_one_without_an_answer_begins_if_it_is_the_same_and_later()
    {
        const long Token = 9_007_199_254_740_990;
        await using var database = await TestDatabase.CreateAsync(driver);
        var store = database.Answers;
        await store.BeginAsync(Name, new(Token), Request, Day);

        (await store.BeginAsync(Name, new(Token - 1), Request, Day)).Token.Value.ShouldBe(Token);
        (await store.BeginAsync(Name, new(Token + 1), (byte[])[.. Request, 0], Day)).Token.Value.ShouldBe(Token);
        (await store.BeginAsync(Name, new(Token + 1), Request, Day)).Token.Value.ShouldBe(Token + 1);
        (await store.FindAsync(Name)).ShouldNotBeNull().Token.Value.ShouldBe(Token + 1);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300_000)]
    public async Task An_answer_of_any_size_is_stored_twice_and_read_whole(int size)
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        var answer = new AnswerToKeep(new string('\\', LockName.MaxBytes), new(5), Request, RandomNumberGenerator.GetBytes(size), 365 * Day);

        (await database.Answers.KeepAsync(answer)).ShouldBeTrue();
        (await database.Answers.KeepAsync(answer)).ShouldBeTrue();

        (await database.Answers.FindAsync(answer.Name)).ShouldNotBeNull().Answer.ShouldNotBeNull().Span.SequenceEqual(answer.Answer.Span).ShouldBeTrue();
    }

    [Fact]
    public async Task A_record_ends_by_the_clock_of_the_database()
    {
        await using var database = await TestDatabase.CreateAsync(driver);
        await database.Answers.BeginAsync("short", new(5), Request, TimeSpan.FromMilliseconds(200));
        await database.Answers.BeginAsync("long", new(5), Request, TimeSpan.FromMinutes(2));

        await Eventually.BecomesTrueAsync(async () => await database.Answers.FindAsync("short") is null, "the record has expired");

        (await database.Answers.FindAsync("long")).ShouldNotBeNull();
    }

    [Fact]
    public async Task A_database_that_cannot_be_opened_is_unavailable()
    {
        await using var database = await TestDatabase.CreateAsync(driver, withTables: false);
        var settings = new DbConnectionStringBuilder { ConnectionString = database.ConnectionString };
        settings[driver.Dialect == SqlFenceDialect.Sqlite ? "Data Source" : "Database"] = $"{database.Name}/absent";
        await using var absent = driver.Factory.CreateDataSource(settings.ConnectionString);

        await new SqlAnswerStore(absent, driver.Dialect).FindAsync(Name).AsTask().ShouldThrowAsync<LockUnavailableException>();
    }

    private static async Task WriteAsync(TestDatabase database, long token, bool commits)
    {
        await using var writer = await database.BeginAsync();
        await writer.WriteAsync(new TestLease("order:42", token));
        await database.Answers.KeepAsync(writer.Transaction, new AnswerToKeep(Name, new(token), Request, Answer, Day));
        if (commits)
            await writer.CommitAsync();
    }
}
