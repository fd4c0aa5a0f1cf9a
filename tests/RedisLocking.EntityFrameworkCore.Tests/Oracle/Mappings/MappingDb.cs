#if !EFCORE10
using Microsoft.EntityFrameworkCore.Metadata.Builders;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Mappings;

/// <summary>Uses the mappings that EF Core 11 has added. Each property whose name starts with <c>Deferred</c> has <c>IsAutoLoaded = false</c>.</summary>
internal sealed class MappingDb(DbContextOptions<MappingDb> options) : DbContext(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        var document = modelBuilder.Entity<Document>();
        Defer(document.Property(row => row.DeferredNumber));
        Defer(document.Property(row => row.DeferredText).HasSentinel(""));
        Defer(document.Property<int>("DeferredShadow"));
        document.ComplexProperty(row => row.Body).Property(body => body.Deferred).Metadata.IsAutoLoaded = false;
        document.ComplexProperty(row => row.Size).Property(size => size.Deferred).Metadata.IsAutoLoaded = false;

        var folder = modelBuilder.Entity<Folder>();
        folder.ComplexProperty(row => row.Optional).Property(note => note.Deferred).Metadata.IsAutoLoaded = false;
        Defer(folder.OwnsOne(row => row.Cover).Property(cover => cover.Deferred));
        Defer(folder.OwnsMany(row => row.Sheets).Property(sheet => sheet.Deferred));

        // EF Core can't translate a join on a key in a complex type, so these entities have no includes or owned collections.
        var listing = modelBuilder.Entity<Listing>();
        listing.ComplexProperty(row => row.Id);
        listing.HasKey(row => row.Id.Value);
        listing.Property(row => row.Id.Value).ValueGeneratedNever();

        var seat = modelBuilder.Entity<Seat>();
        seat.ComplexProperty(row => row.Position).ComplexProperty(position => position.Row);
        seat.HasKey(row => new { row.Position.Row.Value, row.Position.Section });

        modelBuilder.Entity<Vehicle>().UseTptMappingStrategy().ComplexProperty(row => row.Engine);
        modelBuilder.Entity<Truck>().ComplexProperty(row => row.Load, load => load.ToJson());
        Defer(modelBuilder.Entity<Truck>().Property(row => row.Deferred));

        modelBuilder.Entity<Animal>().UseTpcMappingStrategy().ComplexProperty(row => row.Health);
        modelBuilder.Entity<Animal>().Property(row => row.Id).ValueGeneratedNever();
        modelBuilder.Entity<Cat>();
        modelBuilder.Entity<Dog>().ComplexProperty(row => row.Collar, collar => collar.ToJson());

        modelBuilder.Entity<Ticket>().HasOne(row => row.Queue).WithMany().IsConstrained(false);
    }

    private static void Defer(PropertyBuilder property) => property.Metadata.IsAutoLoaded = false;

    internal abstract class Row
    {
        /// <summary>Gets or sets the number by which a test finds the row, whatever its key is.</summary>
        public int Number { get; set; }

        public int Visits { get; set; } = MappedEntity.InitialValue;
    }

    internal sealed class Document : Row
    {
        public int Id { get; set; }

        public int DeferredNumber { get; set; }

        public string DeferredText { get; set; } = "";

        public Body Body { get; set; } = new();

        public Size Size { get; set; }
    }

    internal sealed class Folder : Row
    {
        public int Id { get; set; }

        public Note? Optional { get; set; }

        public Cover Cover { get; set; } = new();

        public List<Sheet> Sheets { get; } = [];
    }

    internal sealed class Body
    {
        public int Loaded { get; set; }

        public int Deferred { get; set; }
    }

    internal sealed class Note
    {
        public int Loaded { get; set; }

        // EF Core can't query an optional complex object if it would have to recognize null by a deferred property.
        public int? Deferred { get; set; }
    }

    internal sealed class Cover
    {
        public int Loaded { get; set; }

        public int Deferred { get; set; }
    }

    internal sealed class Sheet
    {
        public int Id { get; set; }

        public int Deferred { get; set; }
    }

    internal record struct Size
    {
        public int Loaded { get; init; }

        public int Deferred { get; init; }
    }

    internal readonly record struct TypedId(int Value);

    internal sealed class Listing : Row
    {
        public TypedId Id { get; set; }

        // This has the same name as the key.
        public int Value { get; set; }
    }

    internal sealed class Seat : Row
    {
        public Position Position { get; set; } = new();
    }

    internal sealed class Position
    {
        public TypedId Row { get; set; }

        public string Section { get; set; } = "stalls";

        public int Price { get; set; }
    }

    internal sealed class Part
    {
        public int Value { get; set; }
    }

    internal class Vehicle : Row
    {
        public int Id { get; set; }

        public Part Engine { get; set; } = new();
    }

    internal sealed class Truck : Vehicle
    {
        public Part Load { get; set; } = new();

        public int Deferred { get; set; }
    }

    internal abstract class Animal : Row
    {
        public int Id { get; set; }

        public Part Health { get; set; } = new();
    }

    internal sealed class Cat : Animal;

    internal sealed class Dog : Animal
    {
        public Part Collar { get; set; } = new();
    }

    internal sealed class Ticket : Row
    {
        public int Id { get; set; }

        public int QueueId { get; set; }

        public TicketQueue? Queue { get; set; }
    }

    internal sealed class TicketQueue
    {
        public int Id { get; set; }
    }
}
#endif
