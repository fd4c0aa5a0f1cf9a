#if !EFCORE10
namespace RedisLocking.EntityFrameworkCore.Tests.Reloading;

/// <summary>Tests the reload of an entity that has properties with <c>IsAutoLoaded = false</c>.</summary>
[Tier.Unit]
public sealed class DeferredPropertyTests(Databases databases) : IAsyncLifetime
{
    private FencedScope<DocumentDb> _scope = null!;

    private DocumentDb Db => _scope.Db;

    private string? StoredText => _scope.Read(db => db.Documents.Select(document => document.Text).Single());

    public async ValueTask InitializeAsync()
    {
        _scope = new FencedScope<DocumentDb>(await databases.NewAsync(Provider.Sqlite));
        await _scope.CreateDatabaseAsync();
    }

    public ValueTask DisposeAsync() => _scope.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Update_under_the_lock_keeps_a_value_that_the_context_has_saved(bool isFenced)
    {
        Db.Add(new Document { Id = 1, Text = "the text" });
        await Db.SaveChangesAsync();

        await _scope.RunLockedAsync(PublishAsync, isFenced);

        StoredText.ShouldBe("the text");
    }

    [Fact]
    public async Task Value_that_was_loaded_as_null_is_reloaded()
    {
        await _scope.ChangeElsewhereAsync(db => db.Add(new Document { Id = 1 }));
        Db.Entry(await Db.Documents.SingleAsync()).Property(document => document.Text).IsLoaded = true;
        await _scope.ChangeElsewhereAsync(db => db.Documents.Single().Text = "the text");

        await _scope.RunLockedAsync(PublishAsync);

        StoredText.ShouldBe("the text");
    }

    [Fact]
    public async Task Value_that_was_not_loaded_remains_unloaded()
    {
        await _scope.ChangeElsewhereAsync(db => db.Add(new Document { Id = 1, Text = "the text" }));
        var document = await Db.Documents.SingleAsync();
        await _scope.ChangeElsewhereAsync(db => db.Documents.Single().Views = 5);

        await _scope.RunLockedAsync(PublishAsync);

        (document.Views, document.Text).ShouldBe((5, null));
        Db.Entry(document).Property(row => row.Text).IsLoaded.ShouldBeFalse();
        StoredText.ShouldBe("the text");
    }

    [Fact]
    public async Task Cached_entity_without_the_value_can_be_attached_and_then_updated_in_a_fenced_handler()
    {
        await _scope.ChangeElsewhereAsync(db => db.Add(new Document { Id = 1, Text = "the text", Views = 5 }));
        Db.Attach(new Document { Id = 1 });

        await _scope.RunLockedAsync(PublishAsync, isFenced: true);

        _scope.Read(db => db.Documents.Single()).Views.ShouldBe(5);
        StoredText.ShouldBe("the text");
    }

    [Fact]
    public async Task Variable_can_overwrite_a_value_whose_placeholder_comes_from_an_initializer()
    {
        await _scope.ChangeElsewhereAsync(db => db.Add(new Document { Id = 1, Summary = "old" }));
        var document = await Db.Documents.SingleAsync();

        await _scope.RunLockedAsync(() =>
        {
            document.Summary = "new";
            return Db.SaveChangesAsync();
        });

        _scope.Read(db => db.Documents.Select(row => row.Summary).Single()).ShouldBe("new");
    }

    private async Task PublishAsync()
    {
        var document = await Db.Documents.FindAsync(1);
        document!.IsPublished = true;
        Db.Update(document);
        await Db.SaveChangesAsync();
    }

    internal sealed class Document
    {
        public int Id { get; set; }

        public string? Text { get; set; }

        public string Summary { get; set; } = "";

        public int Views { get; set; }

        public bool IsPublished { get; set; }
    }

    internal sealed class DocumentDb(DbContextOptions<DocumentDb> options) : DbContext(options)
    {
        public DbSet<Document> Documents => Set<Document>();

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            modelBuilder.Entity<Document>().Property(document => document.Text).Metadata.IsAutoLoaded = false;
            modelBuilder.Entity<Document>().Property(document => document.Summary).Metadata.IsAutoLoaded = false;
        }
    }
}
#endif
