using Microsoft.EntityFrameworkCore;

namespace RedisLocking.ExactlyOnce.Shop;

public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<User> Users => Set<User>();

    /// <summary>Registers a user, or returns null if the email address is already registered.</summary>
    public async Task<User?> RegisterAsync(string email)
    {
        if (await Users.AnyAsync(user => user.Email == email))
            return null;

        var added = Users.Add(User.Create(email));
        await SaveChangesAsync();
        return added.Entity;
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddLockingTables();
}
