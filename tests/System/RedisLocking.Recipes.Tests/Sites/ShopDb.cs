namespace RedisLocking.Recipes.Tests.Sites;

/// <summary>The application's database. It has no unique index or row version, so only the recipe under test protects its data.</summary>
public sealed class ShopDb(DbContextOptions<ShopDb> options, WriteFaults faults) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    public DbSet<ProcessedEvent> ProcessedEvents => Set<ProcessedEvent>();

    public DbSet<Invoice> Invoices => Set<Invoice>();

    /// <summary>Adds 10 to a balance. Two overlapping calls lose an update.</summary>
    public async Task CreditAsync(int accountId, CancellationToken cancellationToken = default)
    {
        var account = await Accounts.SingleAsync(account => account.Id == accountId, cancellationToken);
        account.Balance += 10;
        await SaveChangesAsync(cancellationToken);
    }

    // The cancellation token is ignored, because a paused process can save before it detects that its lease is lost.
    public override Task<int> SaveChangesAsync(CancellationToken cancellationToken = default) =>
        faults.SaveAsync(() => base.SaveChangesAsync(CancellationToken.None));

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Account>().HasData(new Account { Id = 1 }, new Account { Id = 2 });
        modelBuilder.AddLockingTables(); // An instance without AddFence might create the database.
    }
}

public sealed class Account
{
    public int Id { get; set; }

    public int Balance { get; set; }

    public DateTime LastFee { get; set; }
}

public sealed record ProcessedEvent(string EventId)
{
    public int Id { get; set; }
}

public sealed record Invoice(DateTimeOffset Period)
{
    public int Id { get; set; }
}
