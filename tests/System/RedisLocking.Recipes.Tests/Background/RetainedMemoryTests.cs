namespace RedisLocking.Recipes.Tests.Background;

/// <summary>Verifies that work that runs for days doesn't retain its contexts and leases.</summary>
/// <remarks>The tests measure the heap of the process, so no other test runs at the same time.</remarks>
[CollectionDefinition(nameof(RetainedMemoryTests), DisableParallelization = true)]
[Collection(nameof(RetainedMemoryTests))]
public sealed class RetainedMemoryTests(RedisServerFixture redis) : RecipeTest(redis)
{
    private const int WarmUpCount = 200;
    private const int Count = 10_000;
    private const long MaxBytes = 1_000_000;

    [Fact]
    public async Task Leader_retains_less_than_1_MB_after_10000_polls_with_contexts_that_it_does_not_dispose()
    {
        var retained = new TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously);

        await StartAsync(configure: builder => builder.Services.AddSingleton(retained).AddLeaderElectedService<Poller>("outbox"));

        ShouldBeWithinLimit(await retained.Task.WaitAsync(TestTimeouts.LongOperation));
    }

    [Fact]
    public async Task Scope_retains_less_than_1_MB_after_10000_committed_commands()
    {
        var app = await StartAsync();
        await using var scope = app.Services.CreateAsyncScope();
        var messages = scope.ServiceProvider.GetRequiredService<IMessageLocks>();
        var db = scope.ServiceProvider.GetRequiredService<ShopDb>();
        await db.Database.OpenConnectionAsync();
        await db.Database.ExecuteSqlRawAsync("PRAGMA synchronous = OFF; PRAGMA journal_mode = MEMORY");

        // Each of the four combinations has a quarter of the commands, so it exceeds the limit if it retains 400 bytes for each.
        var bytes = await MeasureAsync(async index =>
        {
            var hasTransaction = index % 2 == 0;
            var isMessage = index % 4 < 2;
            await using var transaction = hasTransaction ? await db.Database.BeginTransactionAsync() : null;
            if (isMessage)
                await messages.RunAsync(new PlaceOrder(index), scope.ServiceProvider, _ => CreditAsync(db, saves: hasTransaction));
            else
                await db.RunLockedAsync($"order:{index}", TimeSpan.Zero, _ => CreditAsync(db, saves: hasTransaction));

            await db.SaveChangesAsync();
            if (transaction is not null)
                await transaction.CommitAsync();
            db.ChangeTracker.Clear();
        });

        ShouldBeWithinLimit(bytes);
        (await GetBalanceAsync()).ShouldBe(WarmUpCount + Count);
    }

    private static async Task<long> MeasureAsync(Func<int, Task> step)
    {
        for (var index = 0; index < WarmUpCount; index++)
            await step(index);

        var before = GetLiveBytes();
        for (var index = 0; index < Count; index++)
            await step(WarmUpCount + index);
        return GetLiveBytes() - before;
    }

    // The replaced storage of a ConditionalWeakTable is finalized twice. GetTotalMemory alone stops collecting before that garbage is freed.
    private static long GetLiveBytes()
    {
        for (var pass = 0; pass < 3; pass++)
        {
            GC.Collect();
            GC.WaitForPendingFinalizers();
        }

        return GC.GetTotalMemory(forceFullCollection: true);
    }

    private static void ShouldBeWithinLimit(long bytes)
    {
        TestContext.Current.TestOutputHelper!.WriteLine($"{Count} steps retained {bytes} bytes.");
        bytes.ShouldBeLessThan(MaxBytes);
    }

    private static async Task CreditAsync(ShopDb db, bool saves)
    {
        var account = await db.Accounts.SingleAsync(row => row.Id == 1);
        account.Balance++;
        if (saves)
            await db.SaveChangesAsync();
    }

    [Locked("order:{Id}")]
    private sealed record PlaceOrder(int Id);

    private sealed class Poller(IDbContextFactory<ShopDb> contexts, TaskCompletionSource<long> retained) : ILeaderElectedService
    {
        public async Task ExecuteAsync(ILeadership leadership, CancellationToken cancellationToken)
        {
            var measurement = MeasureAsync(_ => contexts.CreateDbContext().ProcessedEvents.ToListAsync(cancellationToken));
            await Task.WhenAny(measurement);
            retained.SetFromTask(measurement);
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
