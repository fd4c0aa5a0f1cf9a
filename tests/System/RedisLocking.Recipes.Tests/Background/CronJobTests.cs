using RedisLocking.Jobs;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Tests the fenced job of docs/jobs/cron-jobs.md.</summary>
public sealed class CronJobTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Fact]
    public async Task Fenced_job_cannot_save_after_another_instance_has_taken_over()
    {
        var save = await TakeOverAsync(isFenced: true);

        await save.ResumeAsync().ShouldThrowAsync<LockLostException>();

        (await GetPeriodsAsync()).ShouldBeUnique();
    }

    [Fact]
    public async Task Job_that_opts_out_of_the_fence_saves_a_duplicate_after_a_takeover()
    {
        var save = await TakeOverAsync(isFenced: false);

        await save.ResumeAsync();

        (await GetPeriodsAsync()).CountBy(period => period).ShouldContain(count => count.Value == 2);
    }

    [Fact]
    public async Task Fenced_job_saves_each_occurrence_once_after_a_failed_save_and_an_unrecorded_completion()
    {
        var app = await StartAsync();
        var january = new DateTimeOffset(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);
        var february = january.AddMonths(1);

        Writes.FailNext();
        await RunAsync(january).ShouldThrowAsync<IOException>();
        await RunAsync(january, failsAfterCommit: true).ShouldThrowAsync<InvalidOperationException>();
        await RunAsync(january);
        await RunAsync(february);

        (await GetPeriodsAsync()).ShouldBe([january, february], ignoreOrder: true);

        async Task RunAsync(DateTimeOffset occurrence, bool failsAfterCommit = false) => await Locks.Job("billing").RunOnceAsync(occurrence, async (run, ct) =>
        {
            await using var scope = app.Services.CreateAsyncScope();
            await ActivatorUtilities.CreateInstance<Billing>(scope.ServiceProvider).RunAsync(run, ct);
            if (failsAfterCommit)
                throw new InvalidOperationException("The instance fails before it records the completion.");
        });
    }

    private Task<List<DateTimeOffset>> GetPeriodsAsync() => QueryAsync(db => db.Invoices.Select(invoice => invoice.Period).ToListAsync());

    private async Task<PausedWrite> TakeOverAsync(bool isFenced)
    {
        var save = Writes.PauseNext();
        await StartAsync(configure: AddJob);
        await save.WaitUntilReachedAsync();
        await StartAsync(configure: AddJob);
        await RevokeAsync("billing");
        await Eventually.BecomesTrueAsync(() => QueryAsync(db => db.Invoices.AnyAsync()), "the second instance has repeated the occurrence");
        return save;

        void AddJob(WebApplicationBuilder builder) => builder.Services.AddCronJob<Billing>("billing", "* * * * * *", job => job.IsFenced = isFenced);
    }

    public sealed class Billing(ShopDb db) : ICronJob
    {
        public async Task RunAsync(JobRun run, CancellationToken cancellationToken)
        {
            if (await db.Invoices.AnyAsync(invoice => invoice.Period == run.Occurrence, cancellationToken))
                return;   // A previous attempt has committed.

            db.Invoices.Add(new Invoice(Period: run.Occurrence));
            await db.SaveChangesAsync(cancellationToken);
        }
    }
}
