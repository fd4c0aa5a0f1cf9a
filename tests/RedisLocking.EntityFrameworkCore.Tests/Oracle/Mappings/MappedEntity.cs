#if !EFCORE10
using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using static RedisLocking.EntityFrameworkCore.Tests.Oracle.Mappings.MappingDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Mappings;

/// <summary>Describes an entity type of <see cref="MappingDb"/> as a list of integer columns. The first is <see cref="Row.Visits"/>.</summary>
internal sealed record MappedEntity(Func<int, Row> Create, Func<MappingDb, IQueryable<Row>> Query, List<Column> Columns)
{
    public const int InitialValue = 10;

    public static Dictionary<string, MappedEntity> All { get; } = new(StringComparer.Ordinal)
    {
        ["deferred"] = new Builder<Document>(_ => new())
            .Add(row => row.DeferredNumber, (row, value) => row.DeferredNumber = value)
            .Add(row => row.DeferredText.Length, (row, value) => row.DeferredText = new string('x', value))
            .AddShadow("DeferredShadow")
            .Add(row => row.Body.Loaded, (row, value) => row.Body.Loaded = value)
            .Add(row => row.Body.Deferred, (row, value) => row.Body.Deferred = value)
            .Add(row => row.Size.Loaded, (row, value) => row.Size = row.Size with { Loaded = value })
            .Add(row => row.Size.Deferred, (row, value) => row.Size = row.Size with { Deferred = value })
            .Build(),
        ["deferred in optional and owned objects"] = new Builder<Folder>(number => new() { Optional = new(), Sheets = { new() { Id = number } } })
            .Add(row => row.Optional!.Loaded, (row, value) => row.Optional!.Loaded = value)
            .Add(row => row.Optional!.Deferred ?? 0, (row, value) => row.Optional!.Deferred = value)
            .Add(row => row.Cover.Loaded, (row, value) => row.Cover.Loaded = value)
            .Add(row => row.Cover.Deferred, (row, value) => row.Cover.Deferred = value)
            .Add(row => row.Sheets.Sum(sheet => sheet.Deferred), (row, value) => row.Sheets[0].Deferred = value)
            .Build(),
        ["typed ID"] = new Builder<Listing>(number => new() { Id = new(number) })
            .Add(row => row.Value, (row, value) => row.Value = value)
            .Build(),
        ["nested composite key"] = new Builder<Seat>(number => new() { Position = { Row = new(number) } })
            .Add(row => row.Position.Price, (row, value) => row.Position.Price = value)
            .Build(),
        ["TPT"] = new Builder<Truck>(_ => new())
            .Add(row => row.Engine.Value, (row, value) => row.Engine.Value = value)
            .Add(row => row.Load.Value, (row, value) => row.Load.Value = value)
            .Add(row => row.Deferred, (row, value) => row.Deferred = value)
            .Build(),
        ["TPC"] = new Builder<Dog>(number => new() { Id = number })
            .Add(row => row.Health.Value, (row, value) => row.Health.Value = value)
            .Add(row => row.Collar.Value, (row, value) => row.Collar.Value = value)
            .Build(),
        ["unconstrained foreign key"] = new Builder<Ticket>(_ => new())
            .Add(row => row.QueueId, (row, value) => row.QueueId = value)
            .Build(rows => rows.Include(row => row.Queue)),
    };

    private sealed class Builder<TRow>(Func<int, TRow> create)
        where TRow : Row
    {
        private readonly List<Column> _columns = [CreateColumn(row => row.Visits, (row, value) => row.Visits = value)];

        public Builder<TRow> Add(Expression<Func<TRow, int>> get, Action<TRow, int> set)
        {
            _columns.Add(CreateColumn(get, set));
            return this;
        }

        public Builder<TRow> AddShadow(string name)
        {
            var column = new Column(
                name,
                Get: entry => (int)entry.Property(name).CurrentValue!,
                Set: (entry, value) => entry.Property(name).CurrentValue = value,
                ReadStored: (db, number) => Find(db, number).Select(row => EF.Property<int>(row, name)).Single());
            _columns.Add(column);
            return this;
        }

        public MappedEntity Build(Func<IQueryable<TRow>, IQueryable<TRow>>? include = null) =>
            new(create, db => include?.Invoke(db.Set<TRow>()) ?? db.Set<TRow>(), _columns);

        private static IQueryable<TRow> Find(MappingDb db, int number) => db.Set<TRow>().Where(row => row.Number == number);

        private static Column CreateColumn(Expression<Func<TRow, int>> get, Action<TRow, int> set)
        {
            var getValue = get.Compile();
            return new Column(
                get.Body.ToString(),
                Get: entry => getValue((TRow)entry.Entity),
                Set: (entry, value) => set((TRow)entry.Entity, value),
                ReadStored: (db, number) => Find(db, number).Select(get).Single());
        }
    }
}

internal sealed record Column(string Name, Func<EntityEntry, int> Get, Action<EntityEntry, int> Set, Func<MappingDb, int, int> ReadStored)
{
    public bool IsDeferred => Name.Contains("Deferred", StringComparison.Ordinal);

    public override string ToString() => Name;
}
#endif
