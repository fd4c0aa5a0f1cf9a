namespace RedisLocking.EntityFrameworkCore.Tests.Adoption;

/// <summary>An application context that has no fencing configuration.</summary>
internal class Blog(DbContextOptions options) : DbContext(options)
{
    public DbSet<Author> Authors => Set<Author>();
}

internal sealed class Author
{
    public int Id { get; set; }

    public required string Name { get; set; }
}
