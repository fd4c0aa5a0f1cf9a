using LayeredShop.Application;
using Microsoft.EntityFrameworkCore;

namespace LayeredShop.Infrastructure;

internal sealed class UserRepository(ShopDb db) : IUserRepository
{
    public Task<User[]> FindAsync(string email) => db.Users.Where(user => user.Email == email).ToArrayAsync();

    public Task AddAsync(User user)
    {
        db.Users.Add(user);
        return db.SaveChangesAsync();
    }

    public Task QueueWelcomeEmailAsync(User user)
    {
        db.WelcomeEmails.Add(new WelcomeEmail(user.Id, user.Email));
        return db.SaveChangesAsync();
    }
}
