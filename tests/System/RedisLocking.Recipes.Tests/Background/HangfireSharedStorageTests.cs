using Hangfire;
using Hangfire.InMemory;

namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Tests the import job of docs/jobs/hangfire.md on two Hangfire servers that share their storage.</summary>
public sealed class HangfireSharedStorageTests(RedisServerFixture redis) : RecipeTest(redis)
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Requeued_Hangfire_job_completes_once_as_it_does_without_the_library(bool usesLibrary)
    {
        UsesLibrary = usesLibrary;
        using var run = await PauseImportAsync();

        new BackgroundJobClient(run.Storage).Requeue(run.JobId).ShouldBeTrue();

        await run.Storage.WaitForSuccessesAsync(1);
        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Fact]
    public async Task Hangfire_job_that_a_deployment_interrupts_completes_on_another_server()
    {
        using var run = await PauseImportAsync();

        run.Server.SendStop();

        await run.Storage.WaitForSuccessesAsync(1);
        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Hangfire_job_completes_after_all_servers_are_replaced_as_it_does_without_the_library(bool usesLibrary)
    {
        UsesLibrary = usesLibrary;
        using var run = await PauseImportAsync();

        foreach (var server in new[] { run.Other, run.Server })
        {
            server.SendStop();
            await server.WaitForShutdownAsync(CancellationToken.None);
        }

        using var replacement = await StartServerAsync(run.Storage, new WriteFaults());
        await run.Storage.WaitForSuccessesAsync(1);
        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Fact]
    public async Task Hangfire_job_waits_only_for_a_job_of_the_same_tenant()
    {
        using var run = await PauseImportAsync();
        Enqueue(run.Storage, tenantId: 2);
        await run.Storage.WaitForSuccessesAsync(1);

        Enqueue(run.Storage, tenantId: 1);
        await WaitForWaiterAsync("import:1");
        await run.Save.ResumeAsync();

        await run.Storage.WaitForSuccessesAsync(3);
        (await GetBalanceAsync()).ShouldBe(20);
        Warnings.Lines.ShouldBeEmpty();
    }

    [Fact]
    public async Task Overlapping_Hangfire_jobs_lose_an_update_without_the_library()
    {
        UsesLibrary = false;
        using var run = await PauseImportAsync();

        Enqueue(run.Storage, tenantId: 1);
        await run.Storage.WaitForSuccessesAsync(1);
        await run.Save.ResumeAsync();

        (await GetBalanceAsync()).ShouldBe(10);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Hangfire_retries_a_job_that_failed_or_lost_its_lease(bool losesLease)
    {
        using var run = await PauseImportAsync();

        if (losesLease)
            await RevokeAsync("import:1");
        else
            run.Save.Fail();
        await Eventually.BecomesTrueAsync(() => run.Storage.GetMonitoringApi().ScheduledCount() == 1, "Hangfire has scheduled a retry");
        new BackgroundJobClient(run.Storage).Requeue(run.JobId); // Skips the delay of the retry.

        await run.Storage.WaitForSuccessesAsync(1);
        (await GetBalanceAsync()).ShouldBe(10);
    }

    private string Enqueue(JobStorage storage, int tenantId)
    {
        var client = new BackgroundJobClient(storage);
        return UsesLibrary
            ? client.Enqueue<ImportJob>(job => job.RunAsync(tenantId, default))
            : client.Enqueue<Importer>(importer => importer.ImportAsync(tenantId, default));
    }

    private async Task<PausedImport> PauseImportAsync()
    {
        var storage = new InMemoryStorage();
        var faults = new WriteFaults();
        var save = faults.PauseNext();
        var server = await StartServerAsync(storage, faults);
        var jobId = Enqueue(storage, tenantId: 1);
        await save.WaitUntilReachedAsync();
        return new PausedImport(storage, jobId, save, server, await StartServerAsync(storage, faults));
    }

    private async Task<BackgroundJobServer> StartServerAsync(JobStorage storage, WriteFaults faults)
    {
        var app = await StartAsync();
        var importer = new Importer(app.Services.GetRequiredService<IDbContextFactory<ShopDb>>(), faults);
        return HangfireServers.Start(storage, UsesLibrary ? new ImportJob(Locks, importer) : importer);
    }

    #region shared-storage-job
    public sealed class ImportJob(ILockProvider locks, Importer importer)
    {
        public Task RunAsync(int tenantId, CancellationToken ct) => locks.Mutex(LockName.Format($"import:{tenantId}")).RunAsync(
            TimeSpan.FromMinutes(2), (lease, stop) => lease.RunWithFenceAsync(() => importer.ImportAsync(tenantId, stop)), ct);
    }
    #endregion

    /// <summary>Changes a balance. Unlike a paused save of <see cref="ShopDb"/>, a paused import observes its cancellation token.</summary>
    public sealed class Importer(IDbContextFactory<ShopDb> contexts, WriteFaults faults)
    {
        public async Task ImportAsync(int tenantId, CancellationToken ct)
        {
            await using var db = await contexts.CreateDbContextAsync(ct);
            var account = await db.Accounts.SingleAsync(account => account.Id == tenantId, ct);
            account.Balance += 10;
            await faults.RunAsync(() => db.SaveChangesAsync(ct), ct);
        }
    }

    private sealed record PausedImport(InMemoryStorage Storage, string JobId, PausedWrite Save, BackgroundJobServer Server, BackgroundJobServer Other)
        : IDisposable
    {
        public void Dispose()
        {
            Server.Dispose();
            Other.Dispose();
            Storage.Dispose();
        }
    }
}
