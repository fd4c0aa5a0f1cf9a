using System.Diagnostics.CodeAnalysis;

namespace RedisLocking;

/// <summary>
/// Runs message handlers under the locks that <see cref="LockedAttribute"/> specifies, in any pipeline. <c>AddRedisLocks</c>,
/// <c>AddInMemoryLocking</c>, and <c>AddTestLocking</c> register this service.
/// </summary>
public interface IMessageLocks
{
    private const string TrimmingWarning = "Lock templates read message properties by reflection. The call throws if a property was trimmed.";

    /// <summary>
    /// Acquires the locks that the message specifies, runs the work, and releases the locks. The work can get the lease from
    /// <see cref="ILockLeaseAccessor"/>. If the message has no lock, the work runs without one.
    /// </summary>
    /// <param name="message">The message. Its runtime type has a <see cref="LockedAttribute"/> or implements <see cref="ILockedMessage"/>.</param>
    /// <param name="work">The rest of the pipeline. Its cancellation token is canceled when the lease is lost.</param>
    /// <param name="cancellationToken">A token that cancels the wait and the work.</param>
    /// <exception cref="LockConflictException">Another caller holds the lock.</exception>
    /// <exception cref="LockUnavailableException">The lock store is unavailable, and the policy doesn't allow proceeding without the lock.</exception>
    /// <exception cref="LockLostException">The lease was lost, and either the loss canceled the work or the policy is to abort.</exception>
    /// <exception cref="LockTemplateValueException">A value in the message can't be used in a lock name.</exception>
    /// <exception cref="LockHeldByFlowException">The calling async flow already holds the lock.</exception>
    /// <exception cref="InvalidOperationException">The attribute is invalid. The exception message includes the type and the reason.</exception>
    [RequiresUnreferencedCode(TrimmingWarning)]
    Task RunAsync(object message, Func<CancellationToken, Task> work, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="RunAsync(object, Func{CancellationToken, Task}, CancellationToken)"/>
    /// <returns>The result of the work.</returns>
    [RequiresUnreferencedCode(TrimmingWarning)]
    Task<TResult> RunAsync<TResult>(object message, Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken = default);

    /// <summary>
    /// Acquires the locks that the message specifies, runs the work, and releases the locks. This overload also supports a message that has the
    /// <c>[Fenced]</c> attribute. Its work runs in a fenced transaction, which is committed unless the work throws.
    /// </summary>
    /// <param name="message">The message. Its runtime type has a <see cref="LockedAttribute"/> or implements <see cref="ILockedMessage"/>.</param>
    /// <param name="scope">The scoped service provider that the handler uses.</param>
    /// <param name="work">The rest of the pipeline. Its cancellation token is canceled when the lease is lost.</param>
    /// <param name="cancellationToken">A token that cancels the wait and the work.</param>
    [RequiresUnreferencedCode(TrimmingWarning)]
    Task RunAsync(object message, IServiceProvider scope, Func<CancellationToken, Task> work, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="RunAsync(object, IServiceProvider, Func{CancellationToken, Task}, CancellationToken)"/>
    /// <returns>The result of the work.</returns>
    [RequiresUnreferencedCode(TrimmingWarning)]
    Task<TResult> RunAsync<TResult>(
        object message, IServiceProvider scope, Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken = default);
}
