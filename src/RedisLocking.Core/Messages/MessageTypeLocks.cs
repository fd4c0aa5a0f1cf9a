using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RedisLocking.MultiLocks;
using RedisLocking.Policies;

namespace RedisLocking.Messages;

/// <summary>Runs work under the locks of messages of one type, as their policy says.</summary>
[RequiresUnreferencedCode(PlaceholderPath.ReadsProperties)]
internal sealed class MessageTypeLocks(LockedMessage settings, ILockProvider provider, ILogger? logger)
{
    private readonly LockSet _locks = new(provider, settings.Policy);
    private readonly LockLeaseAccessor _flow = new();

    public LockPolicy Policy => _locks.Policy;

    /// <summary>Returns null if messages of this type have no lock.</summary>
    /// <exception cref="LockedMessageException">The lock of the type is wrong.</exception>
    public static MessageTypeLocks? Find(Type type, ILockProvider locks, LockPolicies? policies, ILogger? logger) =>
        LockedMessage.Find(type, policies ?? new LockPolicies()) is { } settings ? new MessageTypeLocks(settings, locks, logger) : null;

    /// <summary>Acquires the locks, runs the work, and releases them. A conflict goes to <paramref name="onConflict"/>, or is thrown if that is null.</summary>
    public async Task<TResult> RunAsync<TResult>(
        object message, Func<CancellationToken, Task<TResult>> work, Func<LockConflictException, TResult>? onConflict, CancellationToken cancellationToken)
    {
        var (lease, conflict) = await TryAcquireAsync(message, cancellationToken).ConfigureAwait(false);
        if (conflict is not null)
            return onConflict is null ? throw conflict : onConflict(conflict);
        if (lease is null)
            return await work(cancellationToken).ConfigureAwait(false);

        await using (lease.ConfigureAwait(false))
        {
            using var held = new LeaseWatch(lease, Policy.WhenLost, cancellationToken);
            TResult result;
            try
            {
                using (Enter(lease))
                    result = await work(held.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException stopped) when (held.StoppedByLoss)
            {
                throw held.ToException(stopped);
            }

            await held.EnsureKeptAsync().ConfigureAwait(false);
            return result;
        }
    }

    /// <summary>Returns the lease, or the conflict. Returns neither if the policy is to proceed without the store.</summary>
    public async ValueTask<MessageAttempt> TryAcquireAsync(object message, CancellationToken cancellationToken)
    {
        var names = settings.NamesOf(message);
        var shared = FindHeld(names);
        try
        {
            return shared is null
                ? ToAttempt(await _locks.TryAcquireAsync(names, cancellationToken).ConfigureAwait(false))
                : await AcquireOthersAsync(names, shared, cancellationToken).ConfigureAwait(false);
        }
        catch (LockUnavailableException unavailable) when (Policy.WhenUnavailable == WhenUnavailable.Proceed)
        {
            logger?.ProceedsWithoutLock(unavailable, settings.Type.Name);
            return default;
        }
    }

    /// <summary>Runs the current flow under the lease.</summary>
    public IDisposable Enter(ILockLease lease) => _flow.Enter(lease, lease.Parts);

    private List<ILockLease>? FindHeld(LockName[] names)
    {
        List<ILockLease>? held = null;
        foreach (var name in names)
        {
            if (_flow.Find(name) is not { } lease)
                continue;
            if (!settings.ShareHeld)
            {
                if (Policy.Permits > 0)
                    continue; // The request takes another permit. Permits of one semaphore do not wait for each other.
                throw new LockHeldByFlowException(name, $"With {nameof(LockedAttribute.ShareHeld)} = true in its [Locked], request {settings.Type.FullName} runs under that lease.");
            }

            if (!Serves(lease))
                throw new LockHeldByFlowException(name, $"Request {settings.Type.FullName} cannot share that lease, because it needs the writer's lock. Let the first request take the writer's lock.");
            lease.ThrowIfLost();
            (held ??= []).Add(new SharedLease(lease));
        }

        return held;
    }

    // Whether the lease gives at least the access that the request needs.
    private bool Serves(ILockLease held) => (held as IReadWriteLease)?.Mode switch
    {
        LockMode.Write => Policy.Mode != LockMode.Exclusive,
        LockMode.Read => Policy.Mode == LockMode.Read,
        _ => Policy.Mode == LockMode.Exclusive,
    };

    private async ValueTask<MessageAttempt> AcquireOthersAsync(LockName[] names, List<ILockLease> shared, CancellationToken cancellationToken)
    {
        var others = names.Except(shared.Select(lease => lease.Name)).ToList();
        if (others.Count > 0)
        {
            var attempt = await _locks.TryAcquireAsync(others, cancellationToken).ConfigureAwait(false);
            if (attempt.Lease is null)
                return ToAttempt(attempt);
            shared.AddRange(attempt.Lease.Parts is { Count: > 0 } parts ? parts : [attempt.Lease]);
        }

        // In the order of the names, like a lease of all of them together.
        ILockLease[] leases = [.. names.Distinct().Select(name => shared.First(lease => lease.Name == name))];
        return new MessageAttempt(leases is [var only] ? only : new JointLease(leases), null);
    }

    private MessageAttempt ToAttempt(LockSetAttempt attempt) =>
        new(attempt.Lease, attempt.Refused is { } name ? attempt.Deadlock ?? new LockConflictException(name, Policy.Wait, Policy.RetryAfter) : null);
}

/// <summary>The result of an attempt to take a message's locks.</summary>
internal readonly record struct MessageAttempt(ILockLease? Lease, LockConflictException? Conflict);
