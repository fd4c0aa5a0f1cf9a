using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Leases;

namespace RedisLocking;

/// <summary>Provides extension methods that fence EF Core work with a lease that the caller already has.</summary>
public static class LeaseFenceExtensions
{
    /// <summary>
    /// Runs work in which contexts with <c>AddFence</c> behave as under <c>[Locked]</c>: the database rejects their writes after a newer holder of the lock
    /// has recorded its fencing token. This method doesn't begin a transaction or release the lease.
    /// </summary>
    /// <remarks>To acquire a lock by name, call <c>RunLockedAsync</c> on the context instead, which holds the lock until the commit.</remarks>
    /// <param name="lease">The lease of a mutex, a write lock, a job, a leadership, or multiple locks. Read locks and permits aren't fenced.</param>
    /// <param name="work">Loads, changes and commits the data. Each commit is checked separately.</param>
    /// <param name="scope">
    /// The service scope of the work's contexts. It's needed for <see cref="DbContextFencingOptions.RecordTokenOnAcquire"/>, if a transaction
    /// begins before the call, or to distinguish the work's changes from unsaved changes that precede it.
    /// </param>
    /// <exception cref="LockLostException">The lease was lost or released before the call, or the database rejected its fencing token.</exception>
    public static Task RunWithFenceAsync(this ILockLease lease, Func<Task> work, IServiceProvider? scope = null)
    {
        ArgumentNullException.ThrowIfNull(lease);
        ArgumentNullException.ThrowIfNull(work);
        return CreateRequest(lease, work, scope).RunWorkAsync(work);
    }

    /// <inheritdoc cref="RunWithFenceAsync(ILockLease, Func{Task}, IServiceProvider?)"/>
    /// <typeparam name="TResult">The type of the work's result.</typeparam>
    /// <returns>The result of the work.</returns>
    public static Task<TResult> RunWithFenceAsync<TResult>(this ILockLease lease, Func<Task<TResult>> work, IServiceProvider? scope = null)
    {
        ArgumentNullException.ThrowIfNull(lease);
        ArgumentNullException.ThrowIfNull(work);
        return RunCoreAsync(CreateRequest(lease, work, scope), work);
    }

    private static async Task<TResult> RunCoreAsync<TResult>(RunningLease request, Func<Task<TResult>> work)
    {
        TResult result = default!;
        await request.RunWorkAsync(async () => result = await work().ConfigureAwait(false)).ConfigureAwait(false);
        return result;
    }

    private static RunningLease CreateRequest(ILockLease lease, Delegate work, IServiceProvider? scope)
    {
        var request = new RunningLease(CallerName.Create(nameof(RunWithFenceAsync), work), RequestKind.Work, lease, scope, FindProviderLogger(lease));
        UnfencedWorkDetector.OnStarting(request);
        return request;
    }

    private static ILogger? FindProviderLogger(ILockLease lease) =>
        lease.Flatten()[0] is LockLease { Rules.Logger: var logger and not NullLogger } ? logger : null;
}
