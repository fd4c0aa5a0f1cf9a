using System.ComponentModel;

namespace RedisLocking;

/// <summary>The open transaction of an <see cref="IFencedWork"/>. If one of its methods throws, it commits nothing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IFencedTransaction
{
    /// <summary>Lets the transaction continue if no later holder of the lock has written. Reads after it see what earlier holders committed.</summary>
    /// <param name="lease">The lease. A nested request guards the transaction again, with its own.</param>
    /// <param name="cancellationToken">Cancels the wait for an earlier transaction of the same lock.</param>
    /// <exception cref="LockLostException">The lease is lost, or a later one has written.</exception>
    Task GuardAsync(ILockLease lease, CancellationToken cancellationToken = default);

    /// <summary>Writes the answer of an idempotent request in the transaction.</summary>
    /// <param name="answer">The answer.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="LockLostException">A later request with the same key has begun.</exception>
    Task KeepAsync(AnswerToKeep answer, CancellationToken cancellationToken = default);

    /// <summary>Commits. It cannot be cancelled, because its outcome would then be unknown.</summary>
    Task CommitAsync();
}
