using System.Collections.Concurrent;
using System.Transactions;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>
/// The transactions that the application has begun around the locked requests of one scope of services. If a lock ended before such a
/// commit, the next holder would not see the writes. This service is registered only if the transactions are to keep their locks.
/// </summary>
internal abstract class ApplicationTransactions
{
    private static readonly ConcurrentDictionary<Transaction, KeptLeases> KeptByAmbient = new();

    private volatile KeptLeases? _kept;

    /// <summary>The transaction of the current <see cref="TransactionScope"/>. Null if there is none, or if the scope is complete.</summary>
    public static Transaction? Ambient
    {
        get
        {
            try
            {
                return Transaction.Current;
            }
            catch (InvalidOperationException)
            {
                return null;
            }
        }
    }

    /// <summary>Where a request that begins now finds the leases of earlier ones, and leaves its own. Null if no open transaction is known.</summary>
    public KeptLeases? Kept => _kept is { HasEnded: false } kept ? kept : Ambient is { } ambient ? KeptBy(ambient) : null;

    /// <summary>Whether a context of the scope has an open transaction.</summary>
    public abstract bool IsAnyOpen { get; }

    public static ApplicationTransactions? Of(IServiceProvider? scope) => (ApplicationTransactions?)Find(scope, typeof(ApplicationTransactions));

    /// <summary>Call it in the flow of a request that has got a lease, before its handler. It throws if the lease may not work in an open transaction.</summary>
    public abstract void NoteStart(RunningRequest request);

    /// <summary>Notes the transaction that a request has used, so that later requests for its lock borrow the lease.</summary>
    public void Note(KeptLeases kept) => _kept = kept;

    protected static object? Find(IServiceProvider? scope, Type type)
    {
        try
        {
            return scope?.GetService(type);
        }
        catch (InvalidOperationException)
        {
            return null; // The scope is disposed, or it is the root of a container that validates scopes.
        }
    }

    private static KeptLeases KeptBy(Transaction ambient)
    {
        var added = new KeptLeases();
        var kept = KeptByAmbient.GetOrAdd(ambient, added);
        if (kept == added)
        {
            // The event is raised under a lock of the transaction, so it does not wait for the store.
            ambient.TransactionCompleted += (sender, completed) =>
            {
                KeptByAmbient.TryRemove(ambient, out _);
                _ = kept.ReleaseAsync();
            };
        }

        return kept;
    }
}
