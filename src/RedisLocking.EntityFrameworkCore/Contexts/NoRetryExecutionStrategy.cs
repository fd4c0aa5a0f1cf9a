using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// An execution strategy that never retries. While it runs, EF Core suspends all other strategies. A retrying strategy would reject the transaction, or run
/// part of the handler again.
/// </summary>
internal sealed class NoRetryExecutionStrategy(DbContext context) : ExecutionStrategy(context, maxRetryCount: 0, TimeSpan.Zero)
{
    /// <summary>
    /// Gets whether the application's own strategy retries, even though this one doesn't. EF Core buffers query results if this value is true, and
    /// application code that runs a query while it enumerates another one relies on that buffering.
    /// </summary>
    public override bool RetriesOnFailure { get; } = context.Database.CreateExecutionStrategy().RetriesOnFailure;

    protected override bool ShouldRetryOn(Exception exception) => false;

    // The base implementation would reject an open transaction if RetriesOnFailure is true.
    protected override void OnFirstExecution()
    {
    }
}
