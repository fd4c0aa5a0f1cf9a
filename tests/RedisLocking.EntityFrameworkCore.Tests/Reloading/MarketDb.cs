using System.Collections.ObjectModel;
using System.ComponentModel;
using System.Runtime.CompilerServices;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>A model with filters, converters, keys and mappings that a reload could get wrong.</summary>
public sealed class MarketDb(DbContextOptions<MarketDb> options) : DbContext(options)
{
    public DbSet<Offer> Offers => Set<Offer>();

    public DbSet<Seller> Sellers => Set<Seller>();

    private static int Tenant => throw new InvalidOperationException("There is no tenant.");

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddLockingTables();
        var offer = modelBuilder.Entity<Offer>().HasQueryFilter(offer => offer.DeletedAt == null && !offer.Seller.IsBlocked);
        offer.Property(offer => offer.Words).HasConversion(words => string.Join(',', words), text => text.Split(',', StringSplitOptions.None).ToList());

        // This converter adds a random 36-character prefix, so like encryption, it never stores the same value twice.
        offer.Property(offer => offer.Secret).HasConversion(secret => $"{Guid.NewGuid()}{secret[0]}", text => new List<string> { text.Substring(36) });
        offer.OwnsOne(offer => offer.Address);
        offer.OwnsMany(offer => offer.Notes, notes => notes.Ignore(note => note.Author).HasKey("Id"));
        offer.HasMany(offer => offer.Tags).WithMany();
        modelBuilder.Entity<Sale>();
        modelBuilder.Entity<Seat>().HasKey(seat => new { seat.Row, seat.Place });
        modelBuilder.Entity<Keyed<OrderId>>().ToTable("by_converted").Property(row => row.Id).HasConversion(id => id.Value, value => new OrderId(value));
        modelBuilder.Entity<Keyed<byte[]>>().ToTable("by_bytes").Property(row => row.Id).HasMaxLength(16);
        modelBuilder.Entity<Keyed<DayOfWeek>>().ToTable("by_enum").Property(row => row.Id).HasConversion<string>();
        modelBuilder.Entity<Keyed<long>>().ToTable("of_tenant").HasQueryFilter(row => row.Number == Tenant);
        var text = modelBuilder.Entity<Keyed<string>>().ToTable("by_text").Property(row => row.Id);
        if (Database.IsSqlite())
            text.UseCollation("NOCASE");
        if (Database.IsNpgsql())
            offer.Property(offer => offer.Details).HasColumnType("jsonb");
        else
            offer.Ignore(offer => offer.Details);

        modelBuilder.SharedTypeEntity<Result>("MissingView").ToView("no_such_view");
        modelBuilder.SharedTypeEntity<Result>("MissingTable").ToTable("no_such_table", table => table.ExcludeFromMigrations());
        modelBuilder.SharedTypeEntity<Result>("Unmapped").ToTable((string?)null);
        modelBuilder.SharedTypeEntity<Result>("View").ToView("offer_stocks");
        modelBuilder.Entity<Counter>().HasChangeTrackingStrategy(ChangeTrackingStrategy.ChangingAndChangedNotifications);
    }
}

public sealed class Offer
{
    public int Id { get; set; }

    public int Stock { get; set; } = 100;

    public int Refund { get; set; }

    public DateTime? DeletedAt { get; set; }

    public List<string> Words { get; set; } = ["new"];

    public List<string> Secret { get; set; } = ["old"];

    public byte[] Picture { get; set; } = [1];

    public Money? Details { get; set; } = new();

    public Seller Seller { get; set; } = null!;

    public Address? Address { get; set; }

    public List<Note> Notes { get; } = [];

    public List<Tag> Tags { get; } = [];
}

public sealed class Seller
{
    public int Id { get; set; }

    public bool IsBlocked { get; set; }

    public List<Offer> Offers { get; } = [];
}

public sealed class Sale
{
    public int Id { get; set; }

    public Offer? Offer { get; set; }
}

public sealed class Seat
{
    public Guid Row { get; set; }

    public int Place { get; set; }

    public int Number { get; set; }
}

public sealed class Keyed<TKey>
{
    public required TKey Id { get; set; }

    public int Number { get; set; }
}

public sealed class Result
{
    public int Id { get; set; }

    public int Stock { get; set; }
}

/// <summary>Raises change notifications as a change-tracking proxy does, so EF Core retains no original values.</summary>
public sealed class Counter : INotifyPropertyChanging, INotifyPropertyChanged
{
    private int _id;
    private int _number;

    public event PropertyChangingEventHandler? PropertyChanging;

    public event PropertyChangedEventHandler? PropertyChanged;

    public int Id { get => _id; set => Set(ref _id, value); }

    public int Number { get => _number; set => Set(ref _number, value); }

    public ObservableCollection<Line> Lines { get; } = [];

    private void Set(ref int target, int value, [CallerMemberName] string name = "")
    {
        PropertyChanging?.Invoke(this, new(name));
        target = value;
        PropertyChanged?.Invoke(this, new(name));
    }
}
