using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Transactions;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>
/// The transactions that the application has begun around the locked requests of one scope of services. If a lock ended before such a
/// commit, the next holder would not see the writes. This service is registered only if the transactions are to keep their locks.
/// </summary>
internal abstract class ApplicationTransactions(TimeProvider time)
{
    private static readonly ConcurrentDictionary<Transaction, KeptLeases> KeptByAmbient = new();

    private ImmutableList<KeptLeases> _noted = [];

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

    /// <summary>Where a request that begins now leaves its leases. Null if no open transaction is known.</summary>
    public KeptLeases? Kept => Noted().LastOrDefault(kept => !kept.IsForSave) ?? KeptByScope;

    /// <summary>The leases that the current <see cref="TransactionScope"/> keeps. Null if there is none.</summary>
    public static KeptLeases? KeptByScope => Ambient is { } ambient ? KeptBy(ambient) : null;

    /// <summary>Where it finds the leases of earlier requests.</summary>
    public KeptLeases[] Lenders => [.. KeptByScope is { } ambient ? Noted().Append(ambient).Distinct() : Noted()];

    public TimeProvider Time => time;

    /// <summary>Whether a context of the scope has an open transaction.</summary>
    public abstract bool IsAnyOpen { get; }

    public static ApplicationTransactions? Of(IServiceProvider? scope) => (ApplicationTransactions?)Find(scope, typeof(ApplicationTransactions));

    /// <summary>
    /// Call it in the flow of a request that has got a lease, before its handler. It throws if the lease may not work in an open transaction.
    /// </summary>
    public abstract void NoteStart(RunningRequest request);

    /// <summary>Call this after <see cref="NoteStart"/> and before the handler, for work that accesses the database.</summary>
    public abstract Task BeforeHandlerAsync(CancellationToken cancellationToken);

    /// <summary>Notes where a request has left its lease, so that later requests for its lock borrow it.</summary>
    public void Note(KeptLeases kept) =>
        ImmutableInterlocked.Update(ref _noted, static (noted, added) => noted.RemoveAll(other => other == added || other.HasEnded).Add(added), kept);

    /// <summary>Call it when no code will save any more, although the scope goes on.</summary>
    public Task ReleaseUnsavedAsync() => Task.WhenAll(Noted().Where(kept => kept.IsForSave).Select(kept => kept.ReleaseAsync()));

    /// <summary>Returns where leases wait for a save. They wait only so long, because a scope may last for hours and never save.</summary>
    public KeptLeases KeepForSave(TimeSpan limit)
    {
        var kept = KeptLeases.ForSave(time, limit);
        Note(kept);
        return kept;
    }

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

    private IEnumerable<KeptLeases> Noted() => _noted.IsEmpty ? [] : _noted.Where(kept => !kept.HasEnded);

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
