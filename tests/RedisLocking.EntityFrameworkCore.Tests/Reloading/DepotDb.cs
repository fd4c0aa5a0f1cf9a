using System.ComponentModel.DataAnnotations.Schema;

namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Maps shipments with each kind of relationship. The navigations are virtual, so that a test can turn on lazy loading.</summary>
public sealed class DepotDb(DbContextOptions<DepotDb> options) : DbContext(options)
{
    public DbSet<Client> Clients => Set<Client>();

    public DbSet<Shipment> Shipments => Set<Shipment>();

    public DbSet<Parcel> Parcels => Set<Parcel>();

    public DbSet<Scan> Scans => Set<Scan>();

    public DbSet<Slot> Slots => Set<Slot>();

    public DbSet<Tracker> Trackers => Set<Tracker>();

    /// <summary>Creates one client with shipments 1 to 3. Shipment 1 has parcels 1 and 2, a slot and a tracker, and parcel 1 has two scans.</summary>
    internal static Client CreateRows()
    {
        var route = new Route { Id = 1 };
        var first = CreateShipment(1);
        first.Parcels = [new Parcel { Id = 1, Scans = [new Scan(), new Scan()] }, new Parcel { Id = 2 }];
        first.Slot = new Slot { Id = 1 };
        first.Tracker = new Tracker { Id = 1 };
        return new Client { Id = 1, Shipments = [first, CreateShipment(2), CreateShipment(3)] };

        Shipment CreateShipment(int id) =>
            new() { Id = id, Routes = [route], Destination = new Place { City = "Oslo" }, Stops = [new() { City = "Kiel" }, new() { City = "Lund" }] };
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Client>().HasQueryFilter(client => !client.IsDeleted);
        modelBuilder.Entity<Slot>().HasQueryFilter(slot => !slot.IsDeleted);
        modelBuilder.Entity<Slot>().HasIndex(slot => slot.ShipmentId).IsUnique().HasFilter("NOT IsDeleted");
        var shipments = modelBuilder.Entity<Shipment>();
        shipments.HasOne(shipment => shipment.Client).WithMany(client => client.Shipments).HasForeignKey("ClientId");
        shipments.OwnsOne(shipment => shipment.Destination);
        shipments.OwnsMany(shipment => shipment.Stops, stops => stops.ToJson());
    }

    public class Client
    {
        public int Id { get; set; }

        public int Credit { get; set; }

        public bool IsBlocked { get; set; }

        public bool IsDeleted { get; set; }

        public virtual List<Shipment> Shipments { get; set; } = [];
    }

    public class Shipment
    {
        public int Id { get; set; }

        public int Capacity { get; set; } = 10;

        public int Views { get; set; }

        public virtual Place Destination { get; set; } = null!;

        public virtual List<Place> Stops { get; set; } = [];

        public virtual Client? Client { get; set; }

        public virtual List<Parcel> Parcels { get; set; } = [];

        public virtual List<Route> Routes { get; set; } = [];

        public virtual Slot? Slot { get; set; }

        public virtual Tracker? Tracker { get; set; }

        public Summary ToSummary() => new(Id, Capacity);
    }

    public class Parcel
    {
        public int Id { get; set; }

        public int Weight { get; set; }

        public bool IsDeleted { get; set; }

        public Size Size { get; set; } = new();

        public int ShipmentId { get; set; }

        public virtual Shipment Shipment { get; set; } = null!;

        public virtual List<Scan> Scans { get; set; } = [];
    }

    public class Scan
    {
        public int Id { get; set; }

        public int ParcelId { get; set; }
    }

    public class Route
    {
        public int Id { get; set; }

        public virtual List<Shipment> Shipments { get; set; } = [];
    }

    /// <summary>Represents the dependent of a required one-to-one relationship.</summary>
    public class Slot
    {
        public int Id { get; set; }

        public bool IsDeleted { get; set; }

        public int ShipmentId { get; set; }

        public virtual Shipment Shipment { get; set; } = null!;
    }

    /// <summary>Represents the dependent of an optional one-to-one relationship.</summary>
    public class Tracker
    {
        public int Id { get; set; }

        public int? ShipmentId { get; set; }
    }

    public class Place
    {
        public required string City { get; set; }
    }

    [ComplexType]
    public sealed class Size
    {
        public int Length { get; set; }
    }

    public sealed record Summary(int Id, int Capacity);
}
