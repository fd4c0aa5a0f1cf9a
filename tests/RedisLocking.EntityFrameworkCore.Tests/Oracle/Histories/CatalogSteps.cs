using static RedisLocking.EntityFrameworkCore.Tests.Support.CatalogDb;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Histories;

/// <summary>Performs the steps of a history on a context.</summary>
internal static class CatalogSteps
{
    public static void Reset(CatalogDb db)
    {
        db.Customers.ExecuteDelete();
        db.Articles.IgnoreQueryFilters().ExecuteDelete();
        db.Tags.IgnoreQueryFilters().ExecuteDelete();
        Tag[] tags = [new() { Id = 1 }, new() { Id = 2 }];
        for (var id = 1; id <= 2; id++)
        {
            var article = new Article { Id = id, Lines = { new Line { Id = id } }, Tags = { tags[0], tags[1] } };
            db.Add(new Customer { Id = id, Favorite = article });
        }

        db.SaveChanges();
    }

    public static int Load(CatalogDb db, Load load) => load switch
    {
        Histories.Load.Articles => db.Articles.ToList().Count,
        Histories.Load.ArticlesWithCollections => db.Articles.Include(row => row.Lines).Include(row => row.Tags).AsSplitQuery().ToList().Count,
        Histories.Load.LinesWithArticles => db.Lines.Include(row => row.Article).ToList().Count,
        Histories.Load.CustomersWithFavorites => db.Customers.Include(row => row.Favorite).ToList().Count,
        _ => db.Tags.Include(row => row.Articles).ToList().Count,
    };

    /// <summary>Returns the entity that a change applies to, which is null if its row is deleted or hidden, and what the handler has seen of it.</summary>
    public static async Task<LookupResult> FindAsync(CatalogDb db, Change change, int id, Lookup lookup) => change switch
    {
        Change.IncreaseQuantity or Change.MoveLine or Change.DeleteLine => await FindAsync(db.Lines, db.Lines.Include(row => row.Article), id, lookup),
        Change.Visit or Change.ChangeFavorite => await FindAsync(db.Customers, db.Customers.Include(row => row.Favorite), id, lookup),
        Change.SoftDeleteTag => await FindAsync(db.Tags, db.Tags, id, Lookup.Find),
        _ => await FindAsync(db.Articles, db.Articles.Include(row => row.Lines).Include(row => row.Tags).AsSplitQuery(), id, lookup),
    };

    public static void Apply(CatalogDb db, Change change, object entity)
    {
        switch (change, entity)
        {
            case (Change.Buy, Article article):
                article.Stock--;
                break;
            case (Change.Extend, Article article):
                article.ExpiresAt = article.ExpiresAt.AddDays(1);
                break;
            case (Change.SoftDeleteArticle, Article article):
                article.IsDeleted = true;
                break;
            case (Change.AddLine, Article article):
                db.Add(new Line { Id = (db.Lines.Max(row => (int?)row.Id) ?? 0) + 10, Article = article });
                break;
            case (Change.IncreaseQuantity, Line line):
                line.Quantity++;
                break;
            case (Change.MoveLine, Line line):
                line.ArticleId = FindOtherArticle(db, line.ArticleId) ?? line.ArticleId;
                break;
            case (Change.Visit, Customer customer):
                customer.Visits++;
                break;
            case (Change.ChangeFavorite, Customer customer):
                customer.FavoriteId = FindOtherArticle(db, customer.FavoriteId);
                break;
            case (Change.SoftDeleteTag, Tag tag):
                tag.IsDeleted = true;
                break;
            default:
                db.Remove(entity);
                break;
        }
    }

    public static string DescribeRows(CatalogDb db)
    {
        var articles = db.Articles.IgnoreQueryFilters().AsNoTracking().Include(row => row.Lines).Include(row => row.Tags).AsSingleQuery().ToList();
        var descriptions = articles.Select(article => Describe(article, hasIncludes: true)).Order(StringComparer.Ordinal);
        return string.Join('\n', descriptions.Append(DescribeAll(db.Customers.AsNoTracking())));
    }

    /// <summary>Describes what a handler sees. The navigations are described only if its query has included them.</summary>
    private static string Describe(object? entity, bool hasIncludes) => entity switch
    {
        Article article when hasIncludes =>
            $"{Describe(article, hasIncludes: false)}, lines {DescribeAll(article.Lines)}, tags {DescribeAll(article.Tags)}",
        Article article => FormattableString.Invariant($"Article {article.Id}: {article.Stock} {article.ExpiresAt:s} {article.IsDeleted}"),
        Line line when hasIncludes => $"{Describe(line, hasIncludes: false)}, {Describe(line.Article, hasIncludes: false)}",
        Line line => $"Line {line.Id}: {line.Quantity} of {line.ArticleId}",
        Customer customer when hasIncludes => $"{Describe(customer, hasIncludes: false)}, {Describe(customer.Favorite, hasIncludes: false)}",
        Customer customer => $"Customer {customer.Id}: {customer.Visits}, likes {customer.FavoriteId}",
        Tag tag => $"Tag {tag.Id}: {tag.IsDeleted}",
        _ => "none",
    };

    private static string DescribeAll(IEnumerable<object> entities) =>
        $"[{string.Join("; ", entities.Select(entity => Describe(entity, hasIncludes: false)).Order(StringComparer.Ordinal))}]";

    private static int? FindOtherArticle(CatalogDb db, int? id) => db.Articles.Where(row => row.Id != id).Min(row => (int?)row.Id);

    private static async Task<LookupResult> FindAsync<TEntity>(DbSet<TEntity> set, IQueryable<TEntity> withIncludes, int id, Lookup lookup)
        where TEntity : class
    {
        if (lookup == Lookup.Variable && set.Local.FindEntry(id) is { } tracked)
            return Read(tracked.Entity, hasIncludes: false);
        if (lookup is Lookup.Variable or Lookup.Find)
            return Read(await set.FindAsync(id), hasIncludes: false);

        var source = lookup == Lookup.Query ? set : withIncludes;
        var query = source.Where(row => EF.Property<int>(row, "Id") == id);
        var results = lookup switch
        {
            Lookup.StreamWithIncludes => await query.AsAsyncEnumerable().Select(row => Read(row, hasIncludes: true)).ToListAsync(),
            Lookup.ProjectionWithIncludes => await query.Select(row => Read(row, true)).ToListAsync(),
            _ => [Read(await query.SingleOrDefaultAsync(), hasIncludes: lookup == Lookup.QueryWithIncludes)],
        };
        return results.SingleOrDefault() ?? Read(entity: null, hasIncludes: false);
    }

    private static LookupResult Read(object? entity, bool hasIncludes) => new(entity, Describe(entity, hasIncludes));

    internal sealed record LookupResult(object? Entity, string Description);
}
