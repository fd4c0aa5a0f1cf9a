using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>An endpoint or a message while it runs. It owns what the request holds, and knows the request around it.</summary>
/// <param name="name">The route or the type, for the log.</param>
/// <param name="logger">The logger of its adapter.</param>
internal partial class RunningRequest(string name, ILogger? logger = null)
{
    private static readonly ConditionalWeakTable<ILogger, ConcurrentDictionary<(string Request, object Warning), bool>> Warned = [];

    private ImmutableList<Action> _atEnd = [];
    private KeptLeases? _kept;

    /// <summary>All leases of the request, as one. Null while it has none.</summary>
    public ILockLease? Lease { get; private set; }

    /// <summary>The lease without <see cref="RequestNames.ForHandler">former names</see>.</summary>
    public ILockLease? LeaseOfHandler { get; private set; }

    /// <summary>Whether an endpoint can still take a lock after its binder.</summary>
    public bool MayGetLease { get; protected set; }

    public RequestNames? Names { get; protected set; }

    /// <summary>Null if the request takes no locks.</summary>
    public LockPolicy? Policy { get; init; }

    /// <summary>Null for an endpoint.</summary>
    public Type? MessageType { get; init; }

    /// <summary>The services of a message's sender. Null if they are unknown.</summary>
    public IServiceProvider? Scope { get; init; }

    /// <summary>Null if transactions do not keep their locks, or if the services of the request are unknown.</summary>
    public ApplicationTransactions? Transactions { get; init; }

    /// <summary>The transaction of the <see cref="TransactionScope"/> in which the request has begun.</summary>
    public Transaction? AmbientAtStart { get; } = ApplicationTransactions.Ambient;

    /// <summary>What the handler has thrown. Ask when the request ends.</summary>
    public Exception? Failure { get; private set; }

    // The single leases, for the accessor. Empty if there is only one.
    private IReadOnlyList<ILockLease> Parts { get; set; } = [];

    /// <summary>Enters the request, runs its handler, ends the request, and releases its lease. Every request runs through this method once.</summary>
    public async Task RunAsync(Func<Task> handler)
    {
        try
        {
            var isStarting = !_hasStarted;
            using (Enter())
            {
                if (isStarting)
                    await BeforeHandlerAsync(CancellationToken.None).ConfigureAwait(false);
                await handler().ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            Failure = failure;
            throw;
        }
        finally
        {
            var lease = Lease?.Latest(); // After an upgrade or a downgrade, that is the new lease.
            try
            {
                lease = End(lease);
            }
            finally
            {
                if (Transaction is null)
                    await ReleaseAsync(lease).ConfigureAwait(false);
                else
                    await ReleaseInTurnAsync(lease).ConfigureAwait(false);
            }
        }
    }

    /// <inheritdoc cref="RunAsync(Func{Task})"/>
    public async Task<TResult> RunAsync<TResult>(Func<Task<TResult>> handler)
    {
        Task<TResult>? handled = null;
        await RunAsync(Task () => handled = handler()).ConfigureAwait(false);
        return await handled!.ConfigureAwait(false);
    }

    /// <summary>Runs an iterator as the handler. The request is entered for each item, because the reader's code between two items holds no lock.</summary>
    public async IAsyncEnumerable<TItem> StreamAsync<TItem>(IAsyncEnumerable<TItem> handler, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var items = handler.GetAsyncEnumerator(cancellationToken);
        try
        {
            while (await MoveNextAsync().ConfigureAwait(false))
                yield return items.Current;
        }
        finally
        {
            await RunAsync(() => items.DisposeAsync().AsTask()).ConfigureAwait(false);
        }

        async ValueTask<bool> MoveNextAsync()
        {
            using (Enter())
                return await items.MoveNextAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Calls the action when the handler has ended, before its lock is released.</summary>
    public void AtEnd(Action action) => ImmutableInterlocked.Update(ref _atEnd, static (actions, added) => actions.Add(added), action);

    /// <summary>Asks that the lease is kept at the end. If it also waits for the save of another context, that gets it next.</summary>
    public void KeepIn(KeptLeases kept)
    {
        var (first, next) = _kept is { HasEnded: false, IsForSave: false } earlier ? (earlier, kept) : (kept, _kept);
        if (next is { HasEnded: false, IsForSave: true } && next != first)
            first.Heir = next;
        _kept = first;
    }

    /// <summary>Warns at the end, unless the lock outlasts the request or the next holder waits for the commit.</summary>
    public void ReportOpen(string transaction)
    {
        if (!IsFenced && Lease is not null && !Lease.IsShared())
            WarnOnce(TransactionLog.LockEndsBeforeCommit, transaction);
    }

    /// <summary>Logs a warning about the code of the request, unless an earlier request of its endpoint or type has.</summary>
    /// <param name="warning">Logs the name of the request and the detail. It also identifies the warning.</param>
    /// <param name="detail">Says what the warning is about.</param>
    public void WarnOnce(Action<ILogger, string, string> warning, string detail)
    {
        if (logger is not null && Warned.GetOrCreateValue(logger).TryAdd((name, warning), true))
            warning(logger, name, detail);
    }

    /// <summary>Takes over a lease before the handler, or only notes new names for the leases that the request has.</summary>
    protected void Hold(RequestNames names, ILockLease? added)
    {
        Names = names;
        Lease = Lease is null || added is null ? Lease ?? added : new JointLease([Lease, added]);
        if (Lease is { } all)
            (LeaseOfHandler, Parts) = (names.ForHandler(all), all.Parts is { Count: > 1 } ? all.Flatten() : all.Parts);
        if (added is not null && _hasStarted)
            Transactions?.NoteStart(this);
    }

    /// <summary>Lets the database record the fencing tokens. Call this after acquiring a lock inside <see cref="RunAsync(Func{Task})"/>.</summary>
    protected Task BeforeHandlerAsync(CancellationToken cancellationToken) =>
        Lease is null || Transactions is null ? Task.CompletedTask : Transactions.BeforeHandlerAsync(cancellationToken);

    /// <summary>The last step of <see cref="RunAsync(Func{Task})"/>. An adapter adds how it reports a failed release.</summary>
    /// <param name="lease">Null if the request has none. If a transaction keeps the lock, the release only gives the lease back.</param>
    protected virtual ValueTask ReleaseAsync(ILockLease? lease) => lease?.DisposeAsync() ?? ValueTask.CompletedTask;

    // Returns what the request releases. An open transaction of the application takes the lease over, and lends it until then.
    private ILockLease? End(ILockLease? lease)
    {
        _hasEnded = Transaction is null;
        foreach (var action in Interlocked.Exchange(ref _atEnd, []))
            action();

        if (lease is null || IsFenced || lease.IsShared())
            return lease;

        // A read lock or a permit fences no write, so a transaction of the application does not keep it.
        if (Transactions is not null && !Policy!.CanGuard())
            return lease;
        if (Transactions is not null && (_kept is { HasEnded: false } ? _kept : Transactions.Kept) is { } kept)
        {
            Transactions.Note(kept);
            return kept.TakeOver(lease, Policy!);
        }

        if (AmbientAtStart is not null && AmbientAtStart == ApplicationTransactions.Ambient)
            ReportOpen("the transaction of a TransactionScope");
        return lease;
    }
}
