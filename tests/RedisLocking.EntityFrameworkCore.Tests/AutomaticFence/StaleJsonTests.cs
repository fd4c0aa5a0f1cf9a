using System.Text.Json;
using Microsoft.EntityFrameworkCore.ChangeTracking;

namespace RedisLocking.EntityFrameworkCore.Tests.AutomaticFence;

/// <summary>Tests an entity that was saved before the lock, and whose JSON PostgreSQL has stored with its keys in another order.</summary>
[Tier.System]
public sealed class StaleJsonTests(Databases databases) : IAsyncLifetime
{
    private readonly Listing _listing = new();
    private ServiceProvider _services = null!;
    private AsyncServiceScope _scope;

    private ListingDb Db => _scope.ServiceProvider.GetRequiredService<ListingDb>();

    public async ValueTask InitializeAsync()
    {
        var database = await databases.NewAsync(Provider.PostgreSql);
        _services = new ServiceCollection().AddLogging().AddTestLocking()
            .AddDbContext<ListingDb>(database.Configure).AddFence<ListingDb>().BuildServiceProvider();
        _scope = _services.CreateAsyncScope();
        await Db.Database.EnsureCreatedAsync();
        Db.Add(_listing);
        await Db.SaveChangesAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _scope.DisposeAsync();
        await _services.DisposeAsync();
    }

    [Fact]
    public async Task Update_of_all_columns_is_saved_if_no_other_request_has_changed_the_JSON()
    {
        await UpdateUnderLockAsync();

        (await Db.Listings.AsNoTracking().SingleAsync()).Views.ShouldBe(1);
    }

    [Theory]
    [InlineData(nameof(Listing.Text))]
    [InlineData(nameof(Listing.WithComparer))]
    [InlineData(nameof(Listing.WithoutComparer))]
    public async Task Update_of_all_columns_is_rejected_if_it_would_overwrite_a_change_to_the_JSON(string column)
    {
        var change = $$"""UPDATE "Listings" SET "{{column}}" = jsonb_build_object('size', 'large')""";
        await Db.Database.ExecuteSqlRawAsync(change);

        await Should.ThrowAsync<DbUpdateConcurrencyException>(UpdateUnderLockAsync);
    }

    private Task UpdateUnderLockAsync() =>
        _scope.ServiceProvider.GetRequiredService<IMessageLocks>().RunAsync(new Edit(), _scope.ServiceProvider, async cancellationToken =>
        {
            _listing.Views++;
            Db.Update(_listing);
            await Db.SaveChangesAsync(cancellationToken);
        });

    [Locked("listing")]
    private sealed record Edit;

    private sealed class Listing
    {
        public int Id { get; set; }

        public int Views { get; set; }

        public string Text { get; set; } = """{"size":"small","id":"7"}""";

        public Dictionary<string, string> WithComparer { get; set; } = new() { ["size"] = "small", ["id"] = "7" };

        public Dictionary<string, string> WithoutComparer { get; set; } = new() { ["size"] = "small", ["id"] = "7" };
    }

    private sealed class ListingDb(DbContextOptions<ListingDb> options) : DbContext(options)
    {
        public DbSet<Listing> Listings => Set<Listing>();

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            var comparer = new ValueComparer<Dictionary<string, string>>(
                (left, right) => Write(left) == Write(right), value => value.Count, value => new Dictionary<string, string>(value));
            var listings = modelBuilder.Entity<Listing>();
            listings.Property(listing => listing.Text).HasColumnType("jsonb");
            listings.Property(listing => listing.WithComparer).HasColumnType("jsonb").HasConversion(value => Write(value), json => Read(json), comparer);
            listings.Property(listing => listing.WithoutComparer).HasColumnType("jsonb").HasConversion(value => Write(value), json => Read(json));
        }

        private static string Write(Dictionary<string, string>? value) => JsonSerializer.Serialize(value);

        private static Dictionary<string, string> Read(string json) => JsonSerializer.Deserialize<Dictionary<string, string>>(json)!;
    }
}
