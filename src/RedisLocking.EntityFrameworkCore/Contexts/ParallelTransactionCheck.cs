using System.Collections.Immutable;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.LateSaves;
using RedisLocking.EntityFrameworkCore.Tokens;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// Rejects a request that has borrowed the lease of one open transaction, and then works in another one. The request wouldn't see the uncommitted writes,
/// and the fence would accept both commits, because they have the same token.
/// </summary>
/// <remarks>
/// A request borrows a lease from its scope before it's known which context it will use, so it can't wait for the lock instead. An instance exists only
/// for a request and a context that might be affected.
/// </remarks>
internal sealed class ParallelTransactionCheck
{
    private readonly RunningRequest _request;
    private readonly List<Lender> _lenders;

    private ParallelTransactionCheck(RunningRequest request, List<Lender> lenders)
    {
        _request = request;
        _lenders = lenders;
    }

    /// <summary>Records that a request has completed while a transaction that it has used is still open.</summary>
    /// <param name="request">The request.</param>
    /// <param name="state">The context that has the transaction.</param>
    /// <param name="transaction">The deferred leases of the transaction or <c>TransactionScope</c>, which identify it.</param>
    /// <param name="ownership">Whether the context belongs to the request's scope.</param>
    public static void OnTransactionLeftOpen(RunningRequest request, ContextState state, DeferredLeaseSet transaction, ContextOwnership ownership)
    {
        foreach (var held in HeldLock.From(request))
        {
            var added = new Lender(held.Entry.Name, state, state.Connection.ConnectionString, transaction, ownership);
            LeaseStates.From(held.Lease).GetOrAdd(new Lenders()).Add(added);
        }
    }

    /// <summary>Returns the check for a request that starts to use a context, or null if no other context has an open transaction under its leases.</summary>
    public static ParallelTransactionCheck? Find(RunningRequest request, ContextState state)
    {
        if (!HasBorrowedPart(request.Lease!))
            return null;

        List<Lender> lenders = [];
        foreach (var lease in GetBorrowedParts(request.Lease!))
        {
            var openLenders = GetLenders(lease).FindAll(static lender => lender.IsOpen);
            var continuesOwnTransaction = openLenders.Exists(lender => lender.State == state);
            if (!continuesOwnTransaction)
                lenders.AddRange(openLenders.Where(MayBeParallel));
        }

        return lenders.Count == 0 ? null : new ParallelTransactionCheck(request, lenders);

        bool MayBeParallel(Lender lender) => lender.ConnectionString == state.Connection.ConnectionString && !AreContextsOfOneScope(lender, state, request);
    }

    /// <summary>Checks the request's first use of the context.</summary>
    /// <param name="transaction">The transaction that the context already had, or null.</param>
    /// <remarks>A transaction that begins inside the request might be auxiliary work, such as an audit log, so it's checked only later.</remarks>
    /// <exception cref="LockConflictException">A lease was borrowed from another transaction.</exception>
    public void ThrowIfInOtherTransaction(DeferredLeaseSet? transaction)
    {
        var isScopeOfHandler = transaction?.AmbientTransaction is { } ambient && ambient != _request.AmbientAtStart;
        if (transaction is not null && !isScopeOfHandler)
            ThrowIfAny(GetOtherLenders(transaction));
    }

    /// <summary>Checks a save, whose transaction can be null.</summary>
    /// <remarks>A sender that awaits the request can't end its transaction in the meantime, so a lender that has ended has run in parallel.</remarks>
    /// <exception cref="LockConflictException">The changes might be based on a read that has missed the commit of the lender.</exception>
    public void ThrowIfLenderHasEnded(DeferredLeaseSet? transaction) => ThrowIfAny(GetOtherLenders(transaction).Where(static lender => !lender.IsOpen));

    /// <summary>Checks the request when it completes. A transaction that its handler has begun and leaves open isn't auxiliary work.</summary>
    /// <remarks>A context of another type than the lender's is exempt, because it can be a second module of the same unit of work.</remarks>
    /// <exception cref="LockConflictException">The transaction would be committed without having seen the writes of the lender.</exception>
    public void ThrowIfTransactionIsLeftOpen(ContextState state)
    {
        var hasSucceeded = _request is { HasEnded: true, HasOutlivedCaller: false, Failure: null };
        if (hasSucceeded && state.LatestTransaction is { IsOpen: true, Owner: { } transaction })
            ThrowIfAny(GetOtherLenders(transaction.DeferredLeases).Where(lender => lender.ContextType == state.Context.GetType()));
    }

    private static ImmutableList<Lender> GetLenders(ILockLease singleLease) => LeaseStates.From(singleLease).Find<Lenders>()?.All ?? [];

    private static bool HasBorrowedPart(ILockLease lease) =>
        lease is SharedLease shared ? shared.IsBorrowedFromTransaction : lease.Parts.Any(HasBorrowedPart);

    private static IEnumerable<ILockLease> GetBorrowedParts(ILockLease lease) => lease switch
    {
        SharedLease { IsBorrowedFromTransaction: true } => lease.Flatten(),
        SharedLease => [],
        _ => lease.Parts.SelectMany(GetBorrowedParts),
    };

    // The contexts that a scope has created, such as those of two modules, are one unit of work. It has one context of each type.
    private static bool AreContextsOfOneScope(Lender lender, ContextState state, RunningRequest request) =>
        lender.Ownership != ContextOwnership.Other
        && lender.ContextType != state.Context.GetType()
        && state.GetOwnership(request) != ContextOwnership.Other;

    // A context that has joined a transaction of the lock isn't parallel to it.
    private IEnumerable<Lender> GetOtherLenders(DeferredLeaseSet? transaction) =>
        _lenders.Where(lender => !_lenders.Exists(other => other.Name == lender.Name && other.Transaction == transaction));

    private void ThrowIfAny(IEnumerable<Lender> lenders)
    {
        if (lenders.FirstOrDefault() is { } lender)
            throw new ParallelTransactionException(lender.Name, _request);
    }

    private sealed class Lenders : ILeaseState
    {
        public ImmutableList<Lender> All { get; private set; } = [];

        public void Add(Lender added) =>
            All = All.RemoveAll(lender => !lender.IsOpen || (lender.State == added.State && lender.Transaction == added.Transaction)).Add(added);
    }

    /// <summary>Represents a transaction in which a completed request has worked under a lock.</summary>
    private sealed record Lender(LockName Name, ContextState State, string? ConnectionString, DeferredLeaseSet Transaction, ContextOwnership Ownership)
    {
        // Unlike the set, this wrapper also detects a commit through the driver.
        private readonly OuterTransaction? _owner = Transaction.AmbientTransaction is null ? State.LatestTransaction?.Owner : null;

        public Type ContextType { get; } = State.Context.GetType();

        public bool IsOpen => _owner?.IsOpen ?? !Transaction.HasEnded;
    }

    private sealed class ParallelTransactionException(LockName name, RunningRequest request)
        : LockConflictException(name, waited: TimeSpan.Zero, request.Policy!.RetryAfter)
    {
        public override string Message { get; } =
            $"Request {request.Name} cannot use lock '{name}', because a parallel transaction of the same service scope holds it. To wait for the lock "
            + "instead, create a service scope for each transaction, and send its requests through that scope.";
    }
}
