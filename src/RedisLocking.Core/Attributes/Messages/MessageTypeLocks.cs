using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Core.Locks;

namespace RedisLocking.Core.Attributes.Messages;

/// <summary>Runs work under the locks of messages of one type, as their policy says, and in their transaction.</summary>
[RequiresUnreferencedCode(PlaceholderPath.ReadsProperties)]
internal sealed class MessageTypeLocks(LockedMessage settings, ILockProvider provider, LockPolicies? policies, ILogger? logger)
{
    private readonly MessageAcquirer _acquirer = new(settings, provider, logger);
    private readonly LockLeaseAccessor _flow = new();
    private readonly ConcurrentDictionary<Type, MessageTypeLocks?> _ofInner = new();
    private bool _isSetUpChecked;

    public LockPolicy Policy => settings.Policy;

    public bool IsFenced => settings.Fenced is not null;

    /// <summary>Returns null if messages of this type have no lock.</summary>
    /// <exception cref="LockedMessageException">The lock of the type is wrong.</exception>
    public static MessageTypeLocks? Find(Type type, ILockProvider locks, LockPolicies? policies, ILogger? logger) =>
        LockedMessage.Find(type, policies ?? new LockPolicies()) is { } settings ? new MessageTypeLocks(settings, locks, policies, logger) : null;

    /// <summary>The locks to take, and the message that names them. Null for a wrapper around a message without a lock.</summary>
    public (MessageTypeLocks Locks, object Message)? Unwrap(object message) =>
        settings.Inner is null ? (this, message)
        : settings.Inner.GetValue(message) is { } inner ? _ofInner.GetOrAdd(inner.GetType(), FindForInner)?.Unwrap(inner)
        : null;

    /// <summary>Acquires the locks, runs the work, and releases them.</summary>
    /// <param name="message">The message.</param>
    /// <param name="scope">The services of the handler. Null if they are unknown, which a fenced message does not allow.</param>
    /// <param name="work">The rest of the pipeline.</param>
    /// <param name="onConflict">Gives the result of a conflict. If it is null, the conflict is thrown.</param>
    /// <param name="cancellationToken">Cancels the wait and the work.</param>
    public Task<TResult> RunAsync<TResult>(
        object message, IServiceProvider? scope, Func<CancellationToken, Task<TResult>> work, Func<LockConflictException, TResult>? onConflict, CancellationToken cancellationToken) =>
        Unwrap(message) is not var (locks, named) ? work(cancellationToken)
        : TransactionFlow.Exists ? locks.RunInTurnAsync(named, scope, work, onConflict, cancellationToken)
        : locks.RunLockedAsync(named, scope, null, work, onConflict, cancellationToken);

    /// <summary>For a stream. It has the turn only while it acquires, because its reader may send other requests between two items.</summary>
    public async ValueTask<MessageAttempt> TryAcquireAsync(object message, IServiceProvider? scope, CancellationToken cancellationToken)
    {
        var sender = await TransactionFlow.TakeTurnAsync(scope, cancellationToken).ConfigureAwait(false);
        try
        {
            var kept = sender?.Transaction.Kept ?? ApplicationTransactions.Of(scope)?.Kept;
            return await _acquirer.TryAcquireAsync(message, sender?.Transaction, kept, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            sender?.EndTurn();
        }
    }

    public RunningRequest RequestUnder(MessageAttempt granted, ApplicationTransactions? transactions) => new(settings.Type.FullName!, logger)
    {
        Lease = granted.Lease,
        Names = granted.Names,
        Policy = Policy,
        IsFenced = IsFenced,
        IsWrapper = settings.IsForInner,
        Transactions = transactions,
    };

    /// <summary>Runs the current flow under the lease of the request.</summary>
    public IDisposable Enter(RunningRequest request)
    {
        request.Enter();
        var lease = request.Lease!;
        return _flow.Enter(request.Names!.ForHandler(lease), lease.Parts is { Count: > 1 } ? lease.Singles() : lease.Parts);
    }

    private MessageTypeLocks? FindForInner(Type inner) =>
        LockedMessage.Find(inner, policies ?? new LockPolicies()) is { } found ? new(found.TakenBy(settings.Type), provider, policies, logger) : null;

    private async Task<TResult> RunInTurnAsync<TResult>(
        object message, IServiceProvider? scope, Func<CancellationToken, Task<TResult>> work, Func<LockConflictException, TResult>? onConflict, CancellationToken cancellationToken)
    {
        if (await TransactionFlow.TakeTurnAsync(scope, cancellationToken).ConfigureAwait(false) is not { } sender)
            return await RunLockedAsync(message, scope, null, work, onConflict, cancellationToken).ConfigureAwait(false);

        var own = TransactionFlow.Enter(sender.Transaction);
        try
        {
            return await RunLockedAsync(message, scope, sender.Transaction, work, onConflict, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await own.CloseAsync().ConfigureAwait(false);
            own.End();
            sender.EndTurn();
        }
    }

    private async Task<TResult> RunLockedAsync<TResult>(
        object message, IServiceProvider? scope, OpenTransaction? around, Func<CancellationToken, Task<TResult>> work, Func<LockConflictException, TResult>? onConflict, CancellationToken cancellationToken)
    {
        var transactions = ApplicationTransactions.Of(scope);
        var attempt = await _acquirer.TryAcquireAsync(message, around, around?.Kept ?? transactions?.Kept, cancellationToken).ConfigureAwait(false);
        var (lease, conflict) = attempt;
        if (conflict is not null)
            return onConflict is null ? throw conflict : onConflict(conflict);
        if (lease is null)
            return await (IsFenced ? RunUnguardedAsync(message, scope!, around, work, cancellationToken) : work(cancellationToken)).ConfigureAwait(false);

        var request = RequestUnder(attempt, transactions);
        try
        {
            using var held = new LeaseWatch(lease, Policy.WhenLost, cancellationToken);
            TResult result;
            try
            {
                using (Enter(request))
                    result = await (settings.Fenced is { } fenced ? RunFencedAsync(message, fenced, scope!, around, lease, work, held.Token) : work(held.Token)).ConfigureAwait(false);
            }
            catch (OperationCanceledException stopped) when (held.StoppedByLoss)
            {
                throw held.ToException(stopped);
            }
            finally
            {
                lease = request.End()!;
            }

            // A loss after the commit must not report the request as failed.
            if (!IsFenced)
                await held.EnsureKeptAsync(lease).ConfigureAwait(false);
            return result;
        }
        finally
        {
            await lease.DisposeAsync().ConfigureAwait(false);
        }
    }

    // A fenced message that proceeds without a value still commits all or nothing.
    private async Task<TResult> RunUnguardedAsync<TResult>(
        object message, IServiceProvider scope, OpenTransaction? around, Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken)
    {
        var request = RequestUnder(granted: default, transactions: null);
        try
        {
            request.Enter();
            return await RunFencedAsync(message, settings.Fenced!, scope, around, lease: null, work, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            request.End();
        }
    }

    private Task<TResult> RunFencedAsync<TResult>(
        object message, IFencedWork fenced, IServiceProvider scope, OpenTransaction? around, ILockLease? lease,
        Func<CancellationToken, Task<TResult>> work, CancellationToken cancellationToken)
    {
        if (around?.Find(fenced) is { } open)
            return open.JoinAsync(() => work(cancellationToken));

        // The start checks only the requests of MediatR, and only in a host.
        if (!_isSetUpChecked)
            fenced.CheckSetUp(scope);
        _isSetUpChecked = true;

        var run = new FencedRun(fenced, scope, around);
        return run.RunAsync(lease, other: null, WorkAndCommitAsync, cancellationToken);

        async Task<TResult> WorkAndCommitAsync()
        {
            var result = await work(cancellationToken).ConfigureAwait(false);
            var isStopped = cancellationToken.IsCancellationRequested && !HttpCaller.HasHungUpOn(scope);
            await run.CommitAsync(answer: null, isStopped ? cancellationToken : CancellationToken.None).ConfigureAwait(false);
            MessageCommits.Add(message.GetType());
            return result;
        }
    }
}
