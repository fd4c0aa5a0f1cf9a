using Microsoft.AspNetCore.Identity.EntityFrameworkCore;

namespace RedisLocking.Recipes.Tests.Sites;

internal sealed class UsersDb(DbContextOptions<UsersDb> options, WriteFaults faults) : IdentityDbContext(options)
{
    public override Task<int> SaveChangesAsync(CancellationToken cancellationToken = default) =>
        faults.SaveAsync(() => base.SaveChangesAsync(cancellationToken));
}
