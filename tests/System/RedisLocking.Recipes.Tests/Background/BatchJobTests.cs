using RedisLocking.Jobs;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Tests the batch job of docs/jobs/cron-jobs.md.</summary>
public sealed class BatchJobTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private static readonly DateTimeOffset January = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public async Task Batch_job_loses_no_concurrent_deposit_and_logs_no_warning()
    {
        var app = await StartAsync(MapDeposit);
        var other = await StartAsync(MapDeposit);
        var save = Writes.PauseNext();
        var job = RunJobAsync(app);
        await save.WaitUntilReachedAsync();

        await other.PostAsync("/accounts/2/deposit").ShouldReturnAsync(200);
        var waitingDeposit = other.PostAsync("/accounts/1/deposit");
        await WaitForWaiterAsync("account:1");
        await save.ResumeAsync();
        await waitingDeposit.ShouldReturnAsync(200);
        await job;

        await BalancesShouldBeAsync(9, 9);
        Warnings.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Batch_job_continues_after_a_rejected_item_and_its_retry_charges_only_that_item()
    {
        var app = await StartAsync(MapDeposit);
        var other = await StartAsync(MapDeposit);
        var save = Writes.PauseNext();
        var job = RunJobAsync(app);
        await save.WaitUntilReachedAsync();
        await RevokeAsync("account:1");
        await other.PostAsync("/accounts/1/deposit").ShouldReturnAsync(200);

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();
        await Assert.ThrowsAsync<AggregateException>(() => job);
        await BalancesShouldBeAsync(10, -1);

        await RunJobAsync(other);
        await BalancesShouldBeAsync(9, -1);
    }

    [Fact]
    public async Task Batch_job_charges_each_account_once_if_another_instance_takes_over()
    {
        var app = await StartAsync();
        var other = await StartAsync();
        var save = Writes.PauseNext();
        var staleJob = RunJobAsync(app);
        await save.WaitUntilReachedAsync();
        await RevokeAsync("fees");
        var newJob = RunJobAsync(other);
        await WaitForWaiterAsync("account:1");

        // The job collects the rejection in an AggregateException, unless it has already detected the loss of its lease.
        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();
        (await Assert.ThrowsAnyAsync<Exception>(() => staleJob)).ToString().ShouldContain(nameof(LockLostException));
        await newJob;

        await BalancesShouldBeAsync(-1, -1);
    }

    [Fact]
    public async Task Batch_job_charges_nothing_in_an_extra_run_of_the_same_month()
    {
        var app = await StartAsync();
        await RunJobAsync(app);

        await RunJobAsync(app, January.AddDays(14));

        await BalancesShouldBeAsync(-1, -1);
    }

    private static void MapDeposit(WebApplication app) =>
        app.MapPost("/accounts/{id}/deposit", [Locked("account:{id}", WaitMilliseconds = 30_000)] (int id, ShopDb db) => db.CreditAsync(id));

    private static async Task RunJobAsync(WebApplication app, DateTimeOffset? occurrence = null)
    {
        await using var scope = app.Services.CreateAsyncScope();
        var job = ActivatorUtilities.CreateInstance<MonthlyFees>(scope.ServiceProvider);
        await app.Services.GetRequiredService<ILockProvider>().Job("fees").RunOnceAsync(occurrence ?? January, job.RunAsync);
    }

    private async Task BalancesShouldBeAsync(int first, int second)
    {
        (await GetBalanceAsync(1)).ShouldBe(first);
        (await GetBalanceAsync(2)).ShouldBe(second);
    }

    #region job-batch
    public sealed class MonthlyFees(ShopDb jobDb, IServiceScopeFactory scopes) : ICronJob
    {
        public async Task RunAsync(JobRun run, CancellationToken cancellationToken)
        {
            var month = new DateTime(run.Occurrence.Year, run.Occurrence.Month, day: 1, 0, 0, 0, DateTimeKind.Utc);
            var ids = await jobDb.Accounts.Where(a => a.LastFee < month).Select(a => a.Id).ToListAsync(cancellationToken);
            List<Exception> failures = [];
            foreach (var id in ids)
            {
                try
                {
                    await ChargeAsync(id, month, cancellationToken);
                }
                catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
                {
                    failures.Add(new InvalidOperationException($"Could not charge account {id}.", exception));
                }
            }

            if (failures.Count > 0)
                throw new AggregateException(failures);   // The next attempt retries these accounts.
        }

        private async Task ChargeAsync(int id, DateTime month, CancellationToken ct)
        {
            await using var scope = scopes.CreateAsyncScope();
            var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
            await db.RunLockedAsync(LockName.Format($"account:{id}"), TimeSpan.FromSeconds(30), async stop =>
            {
                var account = await db.Accounts.SingleOrDefaultAsync(a => a.Id == id && a.LastFee < month, stop);
                if (account is null)
                    return;   // It was charged or deleted after the IDs were selected.

                account.Balance -= 1;
                account.LastFee = month;
                await db.SaveChangesAsync(stop);
            }, ct);
        }
    }
    #endregion
}
