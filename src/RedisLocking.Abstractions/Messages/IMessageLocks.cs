using System.Diagnostics.CodeAnalysis;

namespace RedisLocking;

/// <summary>
/// Gives <see cref="LockedAttribute"/> its effect in any pipeline. <c>AddRedisLocking</c>, <c>AddInMemoryLocking</c> and
/// <c>AddTestLocking</c> register it.
/// </summary>
public interface IMessageLocks
{
    private const string ReadsProperties = "The properties that a lock template names are found by reflection. If one was trimmed, the call throws.";

    /// <summary>
    /// Takes the locks that the message names, runs the work, and releases them. The work gets the lease from
    /// <see cref="ILockLeaseAccessor"/>. If the message has no lock, the work just runs.
    /// </summary>
    /// <param name="message">Its type at run time has the <see cref="LockedAttribute"/>, or is an <see cref="ILockedMessage"/>.</param>
    /// <param name="work">The rest of the pipeline. Its token is cancelled when the lease is lost.</param>
    /// <param name="cancellationToken">Cancels the wait and the work.</param>
    /// <exception cref="LockConflictException">Somebody else holds the lock.</exception>
    /// <exception cref="LockUnavailableException">The store did not answer, and the policy is not to proceed.</exception>
    /// <exception cref="LockLostException">The lease was lost, and either the work stopped because of it or the policy is to abort.</exception>
    /// <exception cref="LockTemplateValueException">A value of the message cannot be part of a lock's name.</exception>
    /// <exception cref="LockHeldByFlowException">The calling flow already holds the lock.</exception>
    /// <exception cref="InvalidOperationException">The attribute is wrong. The text names the type and the reason.</exception>
    [RequiresUnreferencedCode(ReadsProperties)]
    Task RunAsync(object message, Func<CancellationToken, Task> work, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="RunAsync(object, Func{CancellationToken, Task}, CancellationToken)"/>
    /// <returns>The result of the work.</returns>
    [RequiresUnreferencedCode(ReadsProperties)]
    Task<TResult> RunAsync<TResult>(object message, Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken = default);

    /// <summary>
    /// Same as <see cref="RunAsync(object, Func{CancellationToken, Task}, CancellationToken)"/>, also for a message with an
    /// <see cref="IFencedWork"/>. Its work runs in a guarded transaction, which is committed unless the work throws.
    /// </summary>
    /// <param name="message">Its type at run time has the <see cref="LockedAttribute"/>, or is an <see cref="ILockedMessage"/>.</param>
    /// <param name="scope">The scoped services that the handler gets.</param>
    /// <param name="work">The rest of the pipeline. Its token is cancelled when the lease is lost.</param>
    /// <param name="cancellationToken">Cancels the wait and the work.</param>
    [RequiresUnreferencedCode(ReadsProperties)]
    Task RunAsync(object message, IServiceProvider scope, Func<CancellationToken, Task> work, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="RunAsync(object, IServiceProvider, Func{CancellationToken, Task}, CancellationToken)"/>
    /// <returns>The result of the work.</returns>
    [RequiresUnreferencedCode(ReadsProperties)]
    Task<TResult> RunAsync<TResult>(object message, IServiceProvider scope, Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken = default);
}
