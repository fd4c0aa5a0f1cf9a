using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// A strategy without retries. While it runs, EF suspends every other strategy. A retrying one would refuse the transaction, or run a part
/// of the handler again.
/// </summary>
internal sealed class RunOnce(DbContext context) : ExecutionStrategy(context, maxRetryCount: 0, TimeSpan.Zero)
{
    protected override bool ShouldRetryOn(Exception exception) => false;
}
