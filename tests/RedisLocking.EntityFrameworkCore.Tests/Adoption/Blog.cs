namespace RedisLocking.EntityFrameworkCore.Tests.Adoption;

/// <summary>The context of an application, which knows nothing of fencing.</summary>
internal class Blog(DbContextOptions options) : DbContext(options)
{
    public DbSet<Author> Authors => Set<Author>();
}

internal sealed class Author
{
    public int Id { get; set; }

    public required string Name { get; set; }
}
