using System.ComponentModel;
using System.Runtime.CompilerServices;
using MediatR;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Requests.Messages;
using RedisLocking.Diagnostics;
using RedisLocking.Pipeline;
using RedisLocking.Requests;

namespace RedisLocking;

/// <summary>
/// Handles a stream request under its locks, as <see cref="LockingBehavior{TRequest, TResponse}"/> does for other requests. The locks are acquired
/// when the first item is requested, and held until the stream completes or its enumerator is disposed.
/// </summary>
/// <typeparam name="TRequest">The type of the request.</typeparam>
/// <typeparam name="TResponse">The type of the items in the stream.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LockingStreamBehavior<TRequest, TResponse> : IStreamPipelineBehavior<TRequest, TResponse>
    where TRequest : notnull
{
    private readonly MessageTypeLocks? _locks;

    /// <summary>Initializes the behavior for one request type.</summary>
    /// <param name="locks">The lock provider.</param>
    /// <param name="policies">The policies that requests can refer to, or null to use the defaults.</param>
    /// <param name="loggerFactory">The factory that creates the logger for requests that run without their lock.</param>
    /// <exception cref="InvalidOperationException">The lock settings of the type are invalid. The message includes the type and the reason.</exception>
    public LockingStreamBehavior(ILockProvider locks, IOptions<LockPolicies>? policies = null, ILoggerFactory? loggerFactory = null)
    {
        ArgumentNullException.ThrowIfNull(locks);
        _locks = MessageTypeLocks.Find(typeof(TRequest), locks, policies?.Value, loggerFactory?.CreateLogger(RequestLog.Category), loggerFactory);
        if (_locks is { IsFenced: true })
            throw RegisteredRequest.CreateFencedStreamError(typeof(TRequest));
    }

    /// <summary>Returns the stream. Locking exceptions are thrown while the stream is enumerated.</summary>
    /// <param name="request">The request.</param>
    /// <param name="next">The rest of the pipeline. The cancellation token of its stream is canceled when the lease is lost.</param>
    /// <param name="cancellationToken">A token that cancels the wait and the stream.</param>
    /// <exception cref="LockConflictException">Another caller holds the lock.</exception>
    /// <exception cref="LockUnavailableException">The lock store is unavailable, and the policy doesn't allow proceeding without the lock.</exception>
    /// <exception cref="LockLostException">The lease was lost, and either the loss canceled the stream or the policy is to abort.</exception>
    /// <exception cref="LockTemplateValueException">A value in the request can't be used in a lock name.</exception>
    /// <exception cref="LockHeldByFlowException">The async flow that reads the stream already holds the lock, and the request can't share it.</exception>
    public IAsyncEnumerable<TResponse> Handle(TRequest request, StreamHandlerDelegate<TResponse> next, CancellationToken cancellationToken) =>
        _locks is null ? next() : StreamLockedAsync(_locks, request, next, cancellationToken);

    // Each enumeration of the stream acquires the locks separately.
    private static async IAsyncEnumerable<TResponse> StreamLockedAsync(
        MessageTypeLocks locks, TRequest request, StreamHandlerDelegate<TResponse> next, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var items = locks.CreateRunningMessage(request, SenderScope<TRequest>.Current, cancellationToken).HandleAsync(() => next());
        await foreach (var item in items.ConfigureAwait(false))
            yield return item;
    }
}
