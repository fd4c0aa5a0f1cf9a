using System.ComponentModel.DataAnnotations;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>Verifies that the cost of a fenced save is proportional to its rows, as it is on plain EF Core.</summary>
public abstract class GrowthTests(Databases databases, Provider provider)
{
    private const int SmallCount = 100;
    private const int LargeCount = 10 * SmallCount;

    /// <summary>Specifies where a request loads its entities, and where it saves.</summary>
    public enum Flow
    {
        LoadedUnderLock,
        LoadedBeforeLock,
        LoadedInEnclosingCall,
        SavedAfterHandler,
        FencedAndLoadedUnderLock,
        FencedAndLoadedBeforeLock,
        FencedAndLoadedInEnclosingCall,
    }

    public static MatrixTheoryData<Flow, bool, bool> Cases => new(Enum.GetValues<Flow>(), [false, true], [false, true]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task Fenced_save_of_ten_times_the_rows_allocates_at_most_twelve_times_as_much(Flow flow, bool hasConcurrencyToken, bool inserts)
    {
        var database = await databases.GetForClassAsync(provider, GetType(), database => new GrowthDb(database.Options<GrowthDb>().Options));
        await using var services = new ServiceCollection().AddTestLocking().AddDbContext<GrowthDb>(database.Configure).AddFence<GrowthDb>()
            .BuildServiceProvider();

        // The first run also compiles the queries, which would hide the growth.
        await MeasureAsync(SmallCount);
        var small = await MeasureAsync(SmallCount);
        var large = await MeasureAsync(LargeCount);

        var ratio = (double)large / small;
        TestContext.Current.TestOutputHelper!.WriteLine($"{small} and {large} bytes, which is a ratio of {ratio:F1}.");
        ratio.ShouldBeLessThanOrEqualTo(12);

        Task<long> MeasureAsync(int count) => hasConcurrencyToken
            ? MeasureRequestAsync<StampedRow>(services, flow, inserts, count)
            : MeasureRequestAsync<PlainRow>(services, flow, inserts, count);
    }

    /// <summary>Returns the allocations of a request that loads rows, and then updates all of them or inserts as many.</summary>
    private static async Task<long> MeasureRequestAsync<TRow>(ServiceProvider services, Flow flow, bool inserts, int count)
        where TRow : Row, new()
    {
        await using var scope = services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<GrowthDb>();
        await FillTableAsync<TRow>(services, count);
        List<TRow> rows = [];

        return await AllocationMeter.MeasureAsync(flow switch
        {
            Flow.LoadedUnderLock or Flow.FencedAndLoadedUnderLock => () => SendAsync(LoadAndWriteAsync),
            Flow.LoadedBeforeLock or Flow.FencedAndLoadedBeforeLock => LoadAndSendAsync,
            Flow.SavedAfterHandler => SendAndSaveAsync,
            _ => () => FakeLease.New().RunWithFenceAsync(LoadAndSendAsync, scope.ServiceProvider),
        });

        Task SendAsync(Func<Task> handler)
        {
            var isFenced = flow is Flow.FencedAndLoadedUnderLock or Flow.FencedAndLoadedBeforeLock or Flow.FencedAndLoadedInEnclosingCall;
            var name = Guid.NewGuid();
            object message = isFenced ? new FencedImport(name) : new Import(name);
            return scope.ServiceProvider.GetRequiredService<IMessageLocks>().RunAsync(message, scope.ServiceProvider, _ => handler());
        }

        async Task LoadAndSendAsync()
        {
            await LoadAsync();
            await SendAsync(WriteAsync);
        }

        async Task SendAndSaveAsync()
        {
            await SendAsync(async () =>
            {
                await LoadAsync();
                Change();
            });
            await SaveAsync();
        }

        async Task LoadAndWriteAsync()
        {
            await LoadAsync();
            await WriteAsync();
        }

        Task WriteAsync()
        {
            Change();
            return SaveAsync();
        }

        async Task LoadAsync() => rows = await db.Set<TRow>().ToListAsync();

        void Change()
        {
            if (inserts)
                db.AddRange(rows.Select(_ => new TRow()));
            else
                rows.ForEach(row => row.Amount++);
        }

        async Task SaveAsync() => (await db.SaveChangesAsync()).ShouldBe(count);
    }

    private static async Task FillTableAsync<TRow>(ServiceProvider services, int count)
        where TRow : Row, new()
    {
        await using var scope = services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<GrowthDb>();
        await db.Set<TRow>().ExecuteDeleteAsync();
        db.AddRange(Enumerable.Range(0, count).Select(_ => new TRow()));
        await db.SaveChangesAsync();
    }

    [Locked("import:{Name}")]
    private sealed record Import(Guid Name);

    [Locked("import:{Name}"), Fenced<GrowthDb>]
    private sealed record FencedImport(Guid Name);

    private abstract class Row
    {
        public int Id { get; set; }

        public int Amount { get; set; }
    }

    private sealed class PlainRow : Row;

    private sealed class StampedRow : Row
    {
        [ConcurrencyCheck]
        public int Stamp { get; set; }
    }

    private sealed class GrowthDb(DbContextOptions<GrowthDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.Entity<PlainRow>();
            modelBuilder.Entity<StampedRow>();
            modelBuilder.AddLockingTables();
        }
    }
}

// CI measures the growth once, on EF Core 11.
#if EFCORE10
[Extended]
#endif
[Tier.System, CpuIntensive]
public sealed class SqliteGrowthTests(Databases databases) : GrowthTests(databases, Provider.Sqlite);

[Tier.System, Extended]
public sealed class PostgreSqlGrowthTests(Databases databases) : GrowthTests(databases, Provider.PostgreSql);

[Tier.System, Extended]
public sealed class MySqlGrowthTests(Databases databases) : GrowthTests(databases, Provider.MySqlConnector);
