using LayeredShop.Application;
using Microsoft.EntityFrameworkCore;

namespace LayeredShop.Infrastructure;

public sealed record WelcomeEmail(string Id, string Address);

public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<User> Users => Set<User>();

    public DbSet<WelcomeEmail> WelcomeEmails => Set<WelcomeEmail>();
}
