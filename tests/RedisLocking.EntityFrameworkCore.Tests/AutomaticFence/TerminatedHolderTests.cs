using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests what a request receives after the database has terminated its transaction. The tests close the session as the database would.</summary>
public abstract class TerminatedHolderTests(Databases databases, Provider provider) : LockedShopTest(databases, provider)
{
    public enum NextStep
    {
        Query,
        Save,
        Commit,
        Rollback,
    }

    public enum Layout
    {
        TransactionUnderLock,
        TransactionAroundLock,
        TransactionInFencedHandler,
        TransactionAroundFencedHandler,
    }

    public static MatrixTheoryData<Layout, NextStep> Cases => new(Enum.GetValues<Layout>(), Enum.GetValues<NextStep>());

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Request_that_was_idle_for_the_default_limit_receives_an_outage_that_explains_it(Layout layout, NextStep step)
    {
        var failure = await TerminateAsync(layout, step, () => Time.Advance(TimeSpan.FromMinutes(2)));

        failure.ShouldBeOfType<LockUnavailableException>().Message.ShouldContain("IdleLimit");
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Request_that_has_lost_its_lease_receives_the_loss(Layout layout, NextStep step)
    {
        var failure = await TerminateAsync(layout, step, () => Locks.Lose(HeldLease.Name));

        failure.ShouldBeOfType<LockLostException>();
    }

    [Theory]
    [InlineData(NextStep.Query)]
    [InlineData(NextStep.Save)]
    [InlineData(NextStep.Commit)]
    public async Task Connection_failure_of_a_healthy_request_is_left_to_the_execution_strategy(NextStep step)
    {
        Start(database: Database with { Retries = true });
        var attempts = 0;

        await RunLockedAsync(() => Db.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            Db.ChangeTracker.Clear();
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await BuyAsync(Db);
            if (++attempts == 1)
            {
                await Database.BreakConnectionAsync(Db);
                var failure = await Should.ThrowAsync<Exception>(() => ContinueAsync(transaction, step));
                failure.ShouldNotBeAssignableTo<LockException>();
                throw failure;
            }

            await transaction.CommitAsync();
        }));

        attempts.ShouldBe(2);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task Commit_still_reports_the_termination_after_the_handler_has_caught_it_and_continued()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await BuyAsync(Db);
            await Database.BreakConnectionAsync(Db);
            Time.Advance(TimeSpan.FromMinutes(2));

            await Should.ThrowAsync<LockUnavailableException>(() => Db.Products.CountAsync());
            await Db.Products.CountAsync();
            await Should.ThrowAsync<LockUnavailableException>(() => transaction.CommitAsync());
        });

        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Request_that_was_idle_for_longer_than_its_TTL_commits_if_it_was_not_terminated()
    {
        Start();

        await RunLockedAsync(async () =>
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            await BuyAsync(Db);
            Time.Advance(TimeSpan.FromSeconds(100));
            await transaction.CommitAsync();
        });

        await StockShouldBeAsync(99);
    }

    /// <summary>Runs a unit of work that rolls back after any failure, and returns the exception that reaches the sender.</summary>
    private async Task<Exception> TerminateAsync(Layout layout, NextStep step, Action cause)
    {
        Start();
        var isFenced = layout is Layout.TransactionInFencedHandler or Layout.TransactionAroundFencedHandler;
        object message = isFenced ? new FencedSell(Id) : new Sell(Id);
        var isUnderLock = layout is Layout.TransactionUnderLock or Layout.TransactionInFencedHandler;

        var failure = await Should.ThrowAsync<Exception>(() => isUnderLock
            ? RunLockedAsync(() => RunUnitOfWorkAsync(HandleAsync), message)
            : RunUnitOfWorkAsync(() => RunLockedAsync(HandleAsync, message)));

        await StockShouldBeAsync(100);
        return failure;

        async Task HandleAsync()
        {
            await BuyAsync(Db);
            await Database.BreakConnectionAsync(Db);
            cause();
        }

        async Task RunUnitOfWorkAsync(Func<Task> work)
        {
            await using var transaction = await Db.Database.BeginTransactionAsync();
            try
            {
                await work();
                await ContinueAsync(transaction, step);
            }
            catch when (step != NextStep.Rollback)
            {
                await transaction.RollbackAsync();
                throw;
            }
        }
    }

    private Task ContinueAsync(IDbContextTransaction transaction, NextStep step) => step switch
    {
        NextStep.Query => Db.Products.CountAsync(),
        NextStep.Save => Db.Add(new Product { Id = OtherProductId }).Context.SaveChangesAsync(),
        NextStep.Commit => transaction.CommitAsync(),
        _ => transaction.RollbackAsync(),
    };
}

[Tier.System]
public sealed class PostgreSqlTerminatedHolderTests(Databases databases) : TerminatedHolderTests(databases, Provider.PostgreSql);

[Tier.System]
public sealed class MySqlConnectorTerminatedHolderTests(Databases databases) : TerminatedHolderTests(databases, Provider.MySqlConnector);

[Trait("Category", "Databases")]
[Tier.System]
public sealed class MySqlDataTerminatedHolderTests(Databases databases) : TerminatedHolderTests(databases, Provider.MySqlData);
