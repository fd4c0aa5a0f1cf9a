using System.ComponentModel;
using MediatR;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Diagnostics;
using RedisLocking.Pipeline;
using RedisLocking.Requests;

namespace RedisLocking;

/// <summary>
/// Handles a request under the locks of its <see cref="LockedAttribute"/> or <see cref="ILockedRequest"/>. The handler gets
/// the lease from <see cref="ILockLeaseAccessor"/>. Requests without a lock are not affected.
/// </summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">The response.</typeparam>
/// <remarks>
/// <c>AddMediatRLocking()</c> or <c>cfg.AddLocking()</c> adds it to the pipeline. It reads the attributes of a request type once,
/// when the first request is sent.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockingBehavior<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    private readonly MessageTypeLocks? _locks;
    private readonly Func<LockConflictException, TResponse>? _onConflict;

    /// <summary>Creates the behavior for one type of request.</summary>
    /// <param name="locks">The provider of the locks.</param>
    /// <param name="conflictFactories">The last one creates the response to a conflict. If there is none, the conflict is thrown.</param>
    /// <param name="policies">The policies that requests name. Null uses the defaults.</param>
    /// <param name="loggerFactory">Creates the logger for requests that run without their lock.</param>
    /// <exception cref="InvalidOperationException">The lock of the type is wrong. The message names the type and the reason.</exception>
    public LockingBehavior(
        ILockProvider locks,
        IEnumerable<ILockConflictFactory<TResponse>> conflictFactories,
        IOptions<LockPolicies>? policies = null,
        ILoggerFactory? loggerFactory = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        ArgumentNullException.ThrowIfNull(conflictFactories);
        _locks = MessageTypeLocks.Find(typeof(TRequest), locks, policies?.Value, loggerFactory?.CreateLogger(RequestLog.Category));
        _onConflict = conflictFactories.LastOrDefault() is { } factory ? factory.CreateResponse : null;
    }

    /// <summary>Acquires the locks, calls the rest of the pipeline, and releases the locks.</summary>
    /// <param name="request">The request.</param>
    /// <param name="next">The rest of the pipeline. Its token is cancelled when the lease is lost.</param>
    /// <param name="cancellationToken">Cancels the wait and the rest of the pipeline.</param>
    /// <exception cref="LockConflictException">Somebody else holds the lock, and no conflict factory is registered.</exception>
    /// <exception cref="LockUnavailableException">The store did not answer, and the policy is not to proceed.</exception>
    /// <exception cref="LockLostException">The lease was lost, and either the handler stopped because of it or the policy is to abort.</exception>
    /// <exception cref="LockTemplateValueException">A value of the request cannot be part of a lock's name.</exception>
    /// <exception cref="LockHeldByFlowException">The flow that sends the request already holds the lock.</exception>
    public Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        _locks is null ? next(cancellationToken) : _locks.Begin(request, FindScope(_locks), cancellationToken).HandleAsync(token => next(token), _onConflict);

    private static IServiceProvider? FindScope(MessageTypeLocks locks) =>
        SenderScope<TRequest>.Current ?? (locks.IsFenced ? throw RegisteredRequest.WithoutScope(typeof(TRequest)) : null);
}
