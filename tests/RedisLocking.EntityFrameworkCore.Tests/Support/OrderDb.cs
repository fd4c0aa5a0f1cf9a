namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Maps an aggregate that has each kind of navigation, and an unrelated entity in which a sender records its progress.</summary>
internal sealed class OrderDb(DbContextOptions<OrderDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    public DbSet<Job> Jobs => Set<Job>();

    public Task<Order> LoadOrderAsync(int id) =>
        Orders.Include(order => order.Lines).Include(order => order.Tags).Include(order => order.Customer).AsSplitQuery().SingleAsync(order => order.Id == id);

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.AddLockingTables();
        modelBuilder.Entity<Order>().OwnsOne(order => order.Destination);
        modelBuilder.Entity<Order>().HasMany(order => order.Lines).WithOne().IsRequired();
        modelBuilder.Entity<Order>().HasMany(order => order.Tags).WithMany();
    }

    internal sealed class Order
    {
        public int Id { get; set; }

        public int Total { get; set; }

        public Address Destination { get; set; } = null!;

        public Customer? Customer { get; set; }

        public List<Line> Lines { get; } = [];

        public List<Tag> Tags { get; } = [];
    }

    internal sealed class Address
    {
        public string City { get; set; } = "";
    }

    internal sealed class Customer
    {
        public int Id { get; set; }
    }

    internal sealed class Line
    {
        public int Id { get; set; }
    }

    internal sealed class Tag
    {
        public int Id { get; set; }
    }

    internal sealed class Job
    {
        public int Id { get; set; }

        public bool HasFailed { get; set; }

        public List<Attempt> Attempts { get; } = [];
    }

    internal sealed class Attempt
    {
        public int Id { get; set; }
    }
}
