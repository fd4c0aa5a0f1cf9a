using System.ComponentModel;
using System.Runtime.CompilerServices;
using MediatR;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Diagnostics;
using RedisLocking.Pipeline;
using RedisLocking.Requests;

namespace RedisLocking;

/// <summary>
/// Same as <see cref="LockingBehavior{TRequest, TResponse}"/>, for requests with a stream of responses. The locks are acquired
/// when the first item is requested, and held until the stream ends or its reader disposes it.
/// </summary>
/// <typeparam name="TRequest">The request.</typeparam>
/// <typeparam name="TResponse">An item of the stream.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockingStreamBehavior<TRequest, TResponse> : IStreamPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    private readonly MessageTypeLocks? _locks;

    /// <summary>Creates the behavior for one type of request.</summary>
    /// <inheritdoc cref="LockingBehavior{TRequest, TResponse}(ILockProvider, IEnumerable{ILockConflictFactory{TResponse}}, IOptions{LockPolicies}, ILoggerFactory)"/>
    public LockingStreamBehavior(ILockProvider locks, IOptions<LockPolicies>? policies = null, ILoggerFactory? loggerFactory = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        _locks = MessageTypeLocks.Find(typeof(TRequest), locks, policies?.Value, loggerFactory?.CreateLogger(RequestLog.Category));
        if (_locks is { IsFenced: true })
            throw RegisteredRequest.FencedStream(typeof(TRequest));
    }

    /// <summary>Returns the stream. The reader of the stream gets the exceptions of the lock.</summary>
    /// <param name="request">The request.</param>
    /// <param name="next">The rest of the pipeline. The token of its stream is cancelled when the lease is lost.</param>
    /// <param name="cancellationToken">Cancels the wait and the stream.</param>
    /// <exception cref="LockConflictException">Somebody else holds the lock.</exception>
    /// <exception cref="LockUnavailableException">The store did not answer, and the policy is not to proceed.</exception>
    /// <exception cref="LockLostException">The lease was lost, and either the stream stopped because of it or the policy is to abort.</exception>
    /// <exception cref="LockTemplateValueException">A value of the request cannot be part of a lock's name.</exception>
    /// <exception cref="LockHeldByFlowException">The flow that reads the stream already holds the lock.</exception>
    public IAsyncEnumerable<TResponse> Handle(TRequest request, StreamHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        _locks is null ? next() : StreamLockedAsync(_locks, request, next, cancellationToken);

    // Each reader of the stream takes the locks for itself.
    private static async IAsyncEnumerable<TResponse> StreamLockedAsync(
        MessageTypeLocks locks, TRequest request, StreamHandlerDelegate<TResponse> next, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var item in locks.Begin(request, SenderScope<TRequest>.Current, cancellationToken).HandleAsync(() => next()).ConfigureAwait(false))
            yield return item;
    }
}
