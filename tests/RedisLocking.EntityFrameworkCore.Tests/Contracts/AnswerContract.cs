using Microsoft.Extensions.Hosting;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Contracts;

/// <summary>Tests the storage of responses in the context's database.</summary>
public abstract class AnswerContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    private IAnswerStore Answers => Scope.GetRequiredService<IAnswerStore>();

    private AnswerToKeep Answer => new(Lease.Name, Lease.FencingToken, new byte[] { 1 }, new byte[] { 2 }, TimeSpan.FromHours(1));

    [Fact]
    public async Task The_answer_is_committed_with_the_data()
    {
        await BeginAsync(Lease);

        await RunAsync(async transaction =>
        {
            await BuyAsync(Db);
            await transaction.KeepAsync(Answer);
            (await Answers.FindAsync(Lease.Name))!.Answer.ShouldBeNull();
        });

        (await Answers.FindAsync(Lease.Name))!.Answer!.Value.ToArray().ShouldBe([2]);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Nothing_is_committed_if_a_later_request_with_the_key_has_begun()
    {
        await BeginAsync(Lease.Next);

        await Should.ThrowAsync<LockLostException>(() => RunAsync(async transaction =>
        {
            await BuyAsync(Db);
            await Should.ThrowAsync<LockLostException>(() => transaction.KeepAsync(Answer));
        }));

        await StockShouldBeAsync(100);
    }

    [Fact]
    public Task An_answer_is_not_written_to_a_database_that_the_store_does_not_read() =>
        ShouldRefuseAsync(() => RunAsync(transaction => transaction.KeepAsync(Answer)), "uses another database");

    [Fact]
    public async Task An_answer_is_not_written_to_a_transaction_that_another_commits_later()
    {
        await BeginAsync(Lease);
        await using var outer = await Db.Database.BeginTransactionAsync();

        await ShouldRefuseAsync(() => RunAsync(transaction => transaction.KeepAsync(Answer)), "must commit before it responds");
    }

    [Fact]
    public async Task One_option_removes_the_old_rows()
    {
        Scope = NewScope(options => options.RemoveOldRows = true);
        await BeginAsync(Lease);
        await RunAsync(transaction => transaction.KeepAsync(Answer));
        await Db.Database.ExecuteSqlRawAsync("UPDATE lock_fence SET guarded_at = '2001-01-01'");
        await Db.Database.ExecuteSqlRawAsync("UPDATE idempotent_answers SET ends_at = '2001-01-01'");
        await RunAsync(_ => Task.CompletedTask, FakeLease.New());
        var cleanup = Scope.GetServices<IHostedService>().ShouldHaveSingleItem();

        await cleanup.StartAsync(CancellationToken.None);

        await Eventually.BecomesTrueAsync(async () => await CountAsync("idempotent_answers") == 0, "the responses are removed");
        await cleanup.StopAsync(CancellationToken.None);
        (await CountAsync("lock_fence")).ShouldBe(1);
    }

    private async Task<int> CountAsync(string table) => Convert.ToInt32(await TestDatabase.ScalarAsync(Db, $"SELECT count(*) FROM {table}"));

    private Task<AnswerRecord> BeginAsync(FakeLease lease) => Answers.BeginAsync(lease.Name, lease.FencingToken, Answer.Request, Answer.KeepFor).AsTask();
}

[Tier.System]
public sealed class PostgreSqlAnswerTests(Databases databases) : AnswerContract(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorAnswerTests(Databases databases) : AnswerContract(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataAnswerTests(Databases databases) : AnswerContract(databases, Provider.MySqlData);

[Tier.Unit]
public sealed class SqliteAnswerTests(Databases databases) : AnswerContract(databases, Provider.Sqlite);
