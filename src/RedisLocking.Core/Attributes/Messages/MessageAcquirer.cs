using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Attributes.Messages;

/// <summary>Gets the leases of a message: from its flow, from the transaction around it, or from the provider.</summary>
[RequiresUnreferencedCode(PlaceholderPath.ReadsProperties)]
internal sealed class MessageAcquirer(LockedMessage settings, ILockProvider provider, ILogger? logger)
{
    private readonly LockSet _locks = new(provider, settings.Policy);
    private readonly LockLeaseAccessor _flow = new();

    private LockPolicy Policy => settings.Policy;

    /// <summary>Returns the lease, or the conflict. Returns neither if the policy is to proceed without the store or a value.</summary>
    /// <param name="message">The message.</param>
    /// <param name="transaction">The transaction in which the message has its turn. The lease guards it.</param>
    /// <param name="kept">Keeps the lease until the transaction around the message has ended.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async ValueTask<MessageAttempt> TryAcquireAsync(object message, OpenTransaction? transaction, KeptLeases? kept, CancellationToken cancellationToken)
    {
        var names = settings.NamesOf(message);
        if (names.All.Count == 0)
            return default;

        var shared = FindHeld(names);
        MessageAttempt attempt;
        try
        {
            attempt = shared is null && kept is null
                ? ToAttempt(await _locks.TryAcquireAsync(names.All, cancellationToken).ConfigureAwait(false))
                : await AcquireOthersAsync([.. names.All.Distinct()], shared ?? [], kept, cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException unavailable) when (Policy.WhenUnavailable == WhenUnavailable.Proceed && !unavailable.IsOtherKind)
        {
            logger?.ProceedsWithoutLock(unavailable, settings.Type.Name);
            return default;
        }

        if (transaction is not null && attempt.Lease is { } lease)
            await GuardAsync(transaction, lease, cancellationToken).ConfigureAwait(false);
        return attempt with { Names = names };
    }

    // Before 0.4, two spellings were two locks, so a program could nest them without ShareHeld.
    private static bool WasOtherLock(LockName name, RequestNames names)
    {
        var isRespelled = names.IsRespelled(name);
        for (var request = RunningRequest.Innermost; request is not null; request = request.Around)
            isRespelled |= request.Names?.IsRespelled(name) is true;
        return isRespelled;
    }

    private static bool IsTakenByWrapper(LockName name) => RunningRequest.Innermost is { IsWrapper: true, Names: { } taken } && taken.All.Contains(name);

    private List<ILockLease>? FindHeld(RequestNames names)
    {
        List<ILockLease>? held = null;
        foreach (var name in names.All)
        {
            if (_flow.Find(name) is not { } lease)
                continue;
            if (!settings.ShareHeld && !IsTakenByWrapper(name))
            {
                if (Policy.Permits > 0)
                    continue; // The request takes another permit. Permits of one semaphore do not wait for each other.
                if (!WasOtherLock(name, names))
                {
                    throw new LockHeldByFlowException(
                        name, $"With {nameof(LockedAttribute.ShareHeld)} = true in its [Locked], request {settings.Type.FullName} runs under that lease.");
                }
            }

            (held ??= []).Add(SharedLease.Of(lease, LockAccess.Of(Policy), $"Request {settings.Type.FullName}"));
        }

        return held;
    }

    private async ValueTask<MessageAttempt> AcquireOthersAsync(LockName[] names, List<ILockLease> leases, KeptLeases? kept, CancellationToken cancellationToken)
    {
        ILockLease? all = null;
        try
        {
            leases.AddRange(Missing().Select(name => kept?.TryBorrow(name, Policy)).OfType<ILockLease>());
            if (Missing() is { Length: > 0 } others)
            {
                kept?.LendToFlow();
                var attempt = await _locks.TryAcquireAsync(others, cancellationToken).ConfigureAwait(false);
                if (attempt.Lease is null)
                    return ToAttempt(attempt);
                leases.AddRange(attempt.Lease.Singles().Select(single => kept?.Keep(single, Policy) ?? single));
            }

            // In the order of the names, like a lease of all of them together.
            ILockLease[] parts = [.. names.Select(name => leases.First(lease => lease.Name == name))];
            all = parts is [var only] ? only : new JointLease(parts);
            return new MessageAttempt(all, null);
        }
        finally
        {
            foreach (var borrowed in all is null ? leases : [])
                await borrowed.DisposeAsync().ConfigureAwait(false);
        }

        LockName[] Missing() => [.. names.Except(leases.Select(static lease => lease.Name))];
    }

    private async Task GuardAsync(OpenTransaction transaction, ILockLease lease, CancellationToken cancellationToken)
    {
        try
        {
            await transaction.NestAsync(lease, Policy.CanGuard(), cancellationToken).ConfigureAwait(false);
            lease.ThrowIfLost(); // A borrowed lease may be old, and does not guard again.
        }
        catch
        {
            await lease.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private MessageAttempt ToAttempt(LockSetAttempt attempt) =>
        new(attempt.Lease, attempt.Refused is { } name ? attempt.Deadlock ?? new LockConflictException(name, Policy.Wait, Policy.RetryAfter) : null);
}

/// <summary>The result of an attempt to take a message's locks.</summary>
internal readonly record struct MessageAttempt(ILockLease? Lease, LockConflictException? Conflict)
{
    public RequestNames? Names { get; init; }
}
