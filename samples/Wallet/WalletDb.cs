using Microsoft.EntityFrameworkCore;

namespace Wallet;

public sealed class WalletDb(DbContextOptions<WalletDb> options) : DbContext(options)
{
    public DbSet<Account> Accounts => Set<Account>();

    public DbSet<Transfer> Transfers => Set<Transfer>();

    public DbSet<OutboxMessage> Outbox => Set<OutboxMessage>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Transfer>().Property(transfer => transfer.SentAt).HasDefaultValueSql("now()");
        modelBuilder.Entity<Transfer>().HasIndex(transfer => new { transfer.TenantId, transfer.From, transfer.SentAt });
        modelBuilder.Entity<Account>().HasData(
            new Account { TenantId = "north", Id = 1, OwnerId = "ada", Balance = 2000 },
            new Account { TenantId = "north", Id = 2, OwnerId = "bob", Balance = 100 },
            new Account { TenantId = "south", Id = 1, OwnerId = "ada", Balance = 2000 },
            new Account { TenantId = "south", Id = 2, OwnerId = "bob", Balance = 100 });
    }
}

[PrimaryKey(nameof(TenantId), nameof(Id))]
public sealed class Account
{
    public required string TenantId { get; init; }

    public int Id { get; init; }

    public required string OwnerId { get; init; }

    public decimal Balance { get; set; }

    /// <summary>Gets or sets the first day of the last month for which the fee was charged.</summary>
    public DateOnly LastFee { get; set; }
}

public sealed class Transfer
{
    public Guid Id { get; init; } = Guid.CreateVersion7();

    public required string TenantId { get; init; }

    public int From { get; init; }

    public int To { get; init; }

    public decimal Amount { get; init; }

    public DateTime SentAt { get; init; }

    public bool IsRefunded { get; set; }
}

public sealed record OutboxMessage(Guid Id, string Text);
