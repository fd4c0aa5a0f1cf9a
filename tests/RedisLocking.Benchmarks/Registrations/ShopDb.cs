using Microsoft.EntityFrameworkCore;

namespace RedisLocking.Benchmarks.Registrations;

internal sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<User> Users => Set<User>();

    public DbSet<Subscription> Subscriptions => Set<Subscription>();

    public DbSet<Product> Products => Set<Product>();

    public Task<bool> IsRegisteredAsync(string email, CancellationToken cancellationToken = default) =>
        Users.AnyAsync(user => user.Email == email, cancellationToken);
}

// Without the index, each query would be slower than the previous one. It isn't unique, so only the lock prevents duplicates.
[Index(nameof(Email))]
internal sealed record User(int Id, string Email);

internal sealed record Subscription(int Id, string Email, string Topic);

internal sealed class Product
{
    public int Id { get; set; }

    public int Sold { get; set; }
}
