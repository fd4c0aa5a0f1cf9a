using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// A strategy without retries. While it runs, EF suspends every other strategy. A retrying one would refuse the transaction, or run a part
/// of the handler again.
/// </summary>
internal sealed class RunOnce(DbContext context) : ExecutionStrategy(context, maxRetryCount: 0, TimeSpan.Zero)
{
    /// <summary>EF buffers the results of queries for a strategy that retries. Code may rely on that, by sending a query inside a loop over another.</summary>
    public override bool RetriesOnFailure { get; } = context.Database.CreateExecutionStrategy().RetriesOnFailure;

    protected override bool ShouldRetryOn(Exception exception) => false;

    // The base class refuses a transaction if the strategy retries.
    protected override void OnFirstExecution()
    {
    }
}
