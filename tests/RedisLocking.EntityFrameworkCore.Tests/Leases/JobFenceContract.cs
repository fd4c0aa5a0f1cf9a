using RedisLocking.Jobs;

namespace RedisLocking.EntityFrameworkCore.Tests.Leases;

/// <summary>Tests that <c>AddFence</c> protects the work of a job without a call to <c>RunWithFenceAsync</c>.</summary>
public abstract class JobFenceContract(Databases databases, Provider provider) : ShopTest(databases, provider)
{
    private static readonly DateTimeOffset Occurrence = new(2024, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private IServiceProvider? _application;

    private IServiceProvider Application => _application ??= BuildApplication(Database);

    private string JobName => $"sales-{Id}";

    [Fact]
    public async Task Paused_job_cannot_overwrite_the_update_of_the_next_attempt()
    {
        var run = RunJobAsync(async _ =>
        {
            var db = NewContext();
            var product = await db.Products.SingleAsync(row => row.Id == Id);
            await TakeOverAsync(() => BuyAsync(NewContext()));
            product.Stock -= 10;
            await db.SaveChangesAsync();
        });

        await Should.ThrowAsync<LockLostException>(run);
        await StockShouldBeAsync(99);
    }

    [Fact]
    public async Task RecordTokenOnAcquire_rejects_a_paused_job_before_the_next_attempt_uses_a_context()
    {
        _application = BuildApplication(Database, options => options.RecordTokenOnAcquire = true);

        var run = RunJobAsync(async _ =>
        {
            await TakeOverAsync(() => Task.CompletedTask);
            await BuyInBulkAsync(NewContext());
        });

        await Should.ThrowAsync<LockLostException>(run);
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Job_can_still_call_RunWithFenceAsync_with_its_own_lease()
    {
        await RunJobAsync(async run =>
        {
            var db = NewContext();
            await BuyAsync(db);
            await run.Lease.RunWithFenceAsync(() => BuyAsync(db));
            await BuyAsync(db);
        });

        await StockShouldBeAsync(97);
    }

    [Fact]
    public async Task RunWithFenceAsync_in_a_job_does_not_start_its_work_after_the_lease_is_lost()
    {
        var run = RunJobAsync(async run =>
        {
            await TakeOverAsync(() => Task.CompletedTask);
            await Task.Delay(Timeout.Infinite, run.Lease.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await run.Lease.RunWithFenceAsync(() => BuyAsync(NewContext()));
        });

        await Should.ThrowAsync<LockLostException>(run);
        await StockShouldBeAsync(100);
    }

    [Fact]
    public async Task Job_whose_token_cannot_be_recorded_on_acquisition_fails_with_the_name_of_the_opt_out()
    {
        _application = Build(new ServiceCollection()
            .AddLogging()
            .AddInMemoryLocking()
            .AddDbContext<ShopDb>((_, _) => throw new KeyNotFoundException("No tenant is selected."))
            .AddFence<ShopDb>(options => options.RecordTokenOnAcquire = true));

        await ShouldRejectAsync(() => RunJobAsync(_ => Task.CompletedTask), "set IsFenced to false");

        (await RunJobAsync(_ => Task.CompletedTask, isFenced: false)).ShouldBe(JobOutcome.Completed);
    }

    /// <summary>Verifies the errors of a job whose database user can read only the products.</summary>
    protected async Task ShouldNeedOptOutAsync(TestDatabase readOnly)
    {
        _application = BuildApplication(readOnly);

        await ShouldRejectAsync(() => RunJobAsync(_ => NewContext().Products.CountAsync()), "If the work only reads, set IsFenced to false");

        (await RunJobAsync(_ => NewContext().Products.CountAsync(), isFenced: false)).ShouldBe(JobOutcome.Completed);
    }

    protected Task<JobOutcome> RunJobAsync(Func<JobRun, Task> work, bool isFenced = true) =>
        Application.GetRequiredService<ILockProvider>().Job(JobName, new() { IsFenced = isFenced }).RunOnceAsync(Occurrence, (run, _) => work(run));

    protected ShopDb NewContext() => DisposeAfterTest(Application.CreateAsyncScope()).ServiceProvider.GetRequiredService<ShopDb>();

    private ServiceProvider BuildApplication(TestDatabase database, Action<DbContextFencingOptions>? configure = null) =>
        Build(new ServiceCollection().AddLogging().AddInMemoryLocking().AddDbContext<ShopDb>(database.Configure).AddFence<ShopDb>(configure));

    // Runs the next attempt, as another instance does after the current one has been paused for longer than the TTL.
    private async Task TakeOverAsync(Func<Task> work)
    {
        await Application.GetRequiredService<ILockAdministration>().ForceReleaseAsync(JobName);
        await TestSupport.SeparateAsyncFlow.RunAsync(() => RunJobAsync(_ => work()));
    }
}

[Tier.Unit]
public sealed class SqliteJobFenceTests(Databases databases) : JobFenceContract(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlJobFenceTests(Databases databases) : JobFenceContract(databases, Provider.PostgreSql)
{
    [Fact]
    public async Task Job_with_a_read_only_role_fails_with_the_name_of_the_opt_out()
    {
        await TestDatabase.ExecuteScalarAsync(Db, $"CREATE ROLE job_reader{Id}; GRANT SELECT ON products TO job_reader{Id}");

        await ShouldNeedOptOutAsync(Database with { ConnectionString = $"{Database.ConnectionString};Options=-c role=job_reader{Id}" });
    }

    [Fact]
    public async Task Missing_permission_on_a_table_of_the_application_is_not_attributed_to_the_fence()
    {
        await TestDatabase.ExecuteScalarAsync(Db, $"CREATE ROLE job_writer{Id}; GRANT ALL ON lock_fence TO job_writer{Id}");

        var run = RunJobAsync(async _ =>
        {
            var db = NewContext();
            db.Database.SetConnectionString($"{Database.ConnectionString};Options=-c role=job_writer{Id}");
            await db.Products.CountAsync();
        });

        (await Should.ThrowAsync<Npgsql.PostgresException>(run)).Message.ShouldContain("products");
    }
}

[Tier.System]
public sealed class MySqlJobFenceTests(Databases databases) : JobFenceContract(databases, Provider.MySqlConnector);
