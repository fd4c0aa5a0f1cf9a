using System.ComponentModel.DataAnnotations;

namespace RedisLocking.EntityFrameworkCore.Tests.Support;

/// <summary>Maps soft-deleted articles and tags, with a required dependent, an optional dependent, and a many-to-many relationship.</summary>
internal sealed class CatalogDb(DbContextOptions<CatalogDb> options) : DbContext(options)
{
    public DbSet<Article> Articles => Set<Article>();

    public DbSet<Line> Lines => Set<Line>();

    public DbSet<Customer> Customers => Set<Customer>();

    public DbSet<Tag> Tags => Set<Tag>();

    public DbSet<Page> Pages => Set<Page>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Article>().HasQueryFilter(article => !article.IsDeleted);
        modelBuilder.Entity<Article>().HasMany(article => article.Tags).WithMany(tag => tag.Articles);
        modelBuilder.Entity<Tag>().HasQueryFilter(tag => !tag.IsDeleted);
        modelBuilder.Entity<Customer>().HasOne(customer => customer.Favorite).WithMany().OnDelete(DeleteBehavior.SetNull);
        modelBuilder.Entity<Page>().Navigation(page => page.Article).AutoInclude();
    }

    internal sealed class Article
    {
        public int Id { get; set; }

        public int Stock { get; set; } = 100;

        public DateTime ExpiresAt { get; set; } = new(2030, 1, 1, 0, 0, 0, DateTimeKind.Utc);

        public bool IsDeleted { get; set; }

        public List<Line> Lines { get; } = [];

        public List<Tag> Tags { get; } = [];
    }

    internal sealed class Line
    {
        public int Id { get; set; }

        public int Quantity { get; set; }

        public int ArticleId { get; set; }

        public Article Article { get; set; } = null!;
    }

    internal sealed class Customer
    {
        public int Id { get; set; }

        public int Visits { get; set; }

        public int? FavoriteId { get; set; }

        public Article? Favorite { get; set; }
    }

    internal sealed class Tag
    {
        public int Id { get; set; }

        public bool IsDeleted { get; set; }

        public List<Article> Articles { get; } = [];
    }

    internal sealed class Page
    {
        public int Id { get; set; }

        public string Title { get; set; } = "";

        [ConcurrencyCheck]
        public int Version { get; set; }

        public Article? Article { get; set; }
    }
}
