using Microsoft.EntityFrameworkCore;

namespace RedisLocking.ExactlyOnce.Shop;

/// <summary>Creates one invoice each as a job, as a leader, and under an acquired lease, both with and without <c>RunWithFenceAsync</c>.</summary>
public static class InvoiceWorker
{
    /// <summary>While this file exists in the working directory, each worker waits between its query and its save.</summary>
    public const string HoldFile = "hold";

    public const string QueriedMessage = "has queried";

    private static readonly DateTimeOffset Occurrence = new(2025, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static IReadOnlyList<string> Kinds { get; } = ["job", "leader", "lease"];

    public static async Task RunAsync(WebApplicationBuilder builder, string connectionString)
    {
        builder.AddRedisLocks(configure: options => options.Ttl = TimeSpan.FromSeconds(5));
        builder.Services.AddDbContextFactory<InvoiceDb>(options => options.UseNpgsql(connectionString));
        if (!builder.Configuration.GetValue<bool>("OmitAddFence"))
            builder.AddFence<InvoiceDb>();

        await using var app = builder.Build();
        var locks = app.Services.GetRequiredService<ILockProvider>();
        var contexts = app.Services.GetRequiredService<IDbContextFactory<InvoiceDb>>();
        await using var db = await contexts.CreateDbContextAsync();
        await db.Database.EnsureCreatedAsync();

        List<Task> workers = [];
        foreach (var kind in Kinds)
        {
            workers.Add(HoldAsync(locks, kind, $"fenced-{kind}", lease => lease.RunWithFenceAsync(() => CreateInvoiceAsync(contexts, lease.Name))));
            workers.Add(HoldAsync(locks, kind, $"plain-{kind}", lease => CreateInvoiceAsync(contexts, lease.Name)));
        }

        await Task.WhenAll(workers);

        var invoices = await db.Set<Invoice>().ToListAsync();
        foreach (var (name, count) in invoices.CountBy(invoice => invoice.Name))
            Console.WriteLine($"Invoices of {name}: {count}");
    }

    private static async Task HoldAsync(ILockProvider locks, string kind, string name, Func<ILockLease, Task> work)
    {
        try
        {
            if (kind == "job")
            {
                await locks.Job(name).RunOnceAsync(Occurrence, (run, _) => work(run.Lease));
                return;
            }

            await using var lease = kind == "leader"
                ? await locks.Election(name).CampaignAsync("worker")
                : await locks.Mutex(name).AcquireAsync(Timeout.InfiniteTimeSpan);
            await work(lease);
        }
        catch (LockLostException loss)
        {
            Console.WriteLine($"{name} failed: {loss}");
        }
    }

    private static async Task CreateInvoiceAsync(IDbContextFactory<InvoiceDb> contexts, LockName name)
    {
        await using var db = await contexts.CreateDbContextAsync();
        var exists = await db.Set<Invoice>().AnyAsync(invoice => invoice.Name == name.Value);
        Console.WriteLine($"{name} {QueriedMessage}");
        while (File.Exists(HoldFile))
            await Task.Delay(20);

        if (!exists)
            db.Add(new Invoice(Guid.NewGuid(), name.Value));
        await db.SaveChangesAsync();
    }

    private sealed record Invoice(Guid Id, string Name);

    private sealed class InvoiceDb(DbContextOptions<InvoiceDb> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.Entity<Invoice>();
    }
}
