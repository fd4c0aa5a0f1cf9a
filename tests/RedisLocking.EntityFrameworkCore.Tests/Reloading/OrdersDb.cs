namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>A model that stores data in shadow properties, owned and complex types, JSON columns, and navigations.</summary>
public sealed class OrdersDb(DbContextOptions<OrdersDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddLockingTables();
        var order = modelBuilder.Entity<Order>().HasQueryFilter(order => !order.IsCancelled);
        order.Property(order => order.Id).HasConversion(id => id.Value, value => new OrderId(value));
        order.Property<string>("Shadow").IsRequired(false);
        order.OwnsOne(order => order.Address).Property<string>("Shadow").IsRequired(false);
        order.OwnsMany(order => order.Notes, notes =>
        {
            notes.HasKey("Id");
            notes.OwnsOne(note => note.Author);
        });
        order.OwnsOne(order => order.Document, document => document.ToJson().OwnsMany(document => document.Pages));
        order.ComplexProperty(order => order.Price);
        order.ComplexCollection(order => order.Discounts, discounts => discounts.ToJson());
        order.HasMany(order => order.Tags).WithMany();
        order.HasMany(order => order.Lines).WithOne().IsRequired();
    }
}

public readonly record struct OrderId(Guid Value);

public sealed class Order
{
    public OrderId Id { get; set; } = new(Guid.NewGuid());

    public bool IsCancelled { get; set; }

    public List<string> Labels { get; set; } = [];

    public Address? Address { get; set; }

    public List<Note> Notes { get; } = [];

    public Document? Document { get; set; }

    public Money? Price { get; set; }

    public List<Money> Discounts { get; set; } = [];

    public Customer? Customer { get; set; }

    public List<Line> Lines { get; } = [];

    public List<Tag> Tags { get; } = [];
}

public sealed class Address
{
    public int Number { get; set; }
}

public sealed class Note
{
    public int Number { get; set; }

    public Author? Author { get; set; }
}

public sealed class Author
{
    public int Number { get; set; }
}

public sealed class Document
{
    public int Number { get; set; }

    public List<Page> Pages { get; } = [];
}

public sealed class Page
{
    public int Number { get; set; }
}

public sealed class Money
{
    public int Number { get; set; }

    public int Cents { get; set; }
}

public sealed class Customer
{
    public int Id { get; set; }

    public int Number { get; set; }
}

public sealed class Line
{
    public int Id { get; set; }

    public int Number { get; set; }
}

public sealed class Tag
{
    public int Id { get; set; }

    public int Number { get; set; }
}
