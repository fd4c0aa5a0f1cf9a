using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Transactions;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.Policies;
using RedisLocking.Core.Locks;
using RedisLocking.Core.Locks.MultiLocks;

namespace RedisLocking.Core.Attributes.Transactions;

/// <summary>A locked or fenced endpoint or message while its handler runs. The package of a database finds it in the async flow.</summary>
/// <param name="name">The route or the type, for the log.</param>
/// <param name="logger">The logger of its adapter.</param>
internal sealed class RunningRequest(string name, ILogger? logger)
{
    private static readonly AsyncLocal<RunningRequest?> Current = new();
    private static readonly ConditionalWeakTable<ILogger, ConcurrentDictionary<(string Request, object Warning), bool>> Warned = [];

    private RunningRequest? _around;
    private ImmutableList<Action> _atEnd = [];
    private KeptLeases? _kept;
    private bool _hasStarted;
    private volatile bool _hasEnded;

    /// <summary>The innermost request of the current flow. Work that outlives its request belongs to the one around it.</summary>
    public static RunningRequest? Innermost => Running(Current.Value);

    public RunningRequest? Around => Running(_around);

    /// <summary>Null if the request has no lock of its own.</summary>
    public ILockLease? Lease { get; set; }

    public RequestNames? Names { get; set; }

    public LockPolicy? Policy { get; init; }

    /// <summary>Whether the request has taken its locks for the message inside of it.</summary>
    public bool IsWrapper { get; init; }

    /// <summary>Whether the request has a fenced transaction, whose guard makes the next holder wait for the commit.</summary>
    public bool IsFenced { get; init; }

    /// <summary>Null if transactions do not keep their locks, or if the services of the request are unknown.</summary>
    public ApplicationTransactions? Transactions { get; init; }

    /// <summary>The transaction of the <see cref="TransactionScope"/> in which the request has begun.</summary>
    public Transaction? AmbientAtStart { get; } = ApplicationTransactions.Ambient;

    public bool HasEnded => _hasEnded;

    /// <summary>Call it in the <c>async</c> method that calls the handler. A stream calls it for each item.</summary>
    public void Enter()
    {
        if (Innermost is var around && around != this)
            _around = around;
        Current.Value = this;
        if (!Interlocked.Exchange(ref _hasStarted, true) && !IsFenced)
            Transactions?.NoteStart(this);
    }

    /// <summary>Adds a lease that the request has taken before its handler. An endpoint may do that after its start.</summary>
    public void Add(ILockLease lease)
    {
        Lease = Lease is null ? lease : new JointLease([Lease, lease]);
        if (_hasStarted && !IsFenced)
            Transactions?.NoteStart(this);
    }

    /// <summary>Calls the action when the handler has ended, before its lock is released.</summary>
    public void AtEnd(Action action) => ImmutableInterlocked.Update(ref _atEnd, static (actions, added) => actions.Add(added), action);

    /// <summary>Asks that an open transaction gets the lease at the end.</summary>
    public void KeepIn(KeptLeases kept) => _kept = _kept is { HasEnded: false } earlier ? earlier : kept;

    /// <summary>Warns at the end, unless the lock outlasts the request or the next holder waits for the commit.</summary>
    public void ReportOpen(string transaction)
    {
        if (!IsFenced && Lease is not null && !Lease.IsShared())
            WarnOnce(TransactionLog.LockEndsBeforeCommit, transaction);
    }

    /// <summary>Call it when the handler has ended. Returns the lease to release, which only gives it back if a transaction keeps the lock.</summary>
    /// <remarks>After an upgrade or a downgrade, that is the new lease.</remarks>
    public ILockLease? End()
    {
        _hasEnded = true;
        foreach (var action in Interlocked.Exchange(ref _atEnd, []))
            action();

        var lease = Lease?.Latest();
        if (lease is null || IsFenced || lease.IsShared())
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

    /// <summary>Logs a warning about the code of the request, unless an earlier request of its endpoint or type has.</summary>
    /// <param name="warning">Logs the name of the request and the detail. It also identifies the warning.</param>
    /// <param name="detail">Says what the warning is about.</param>
    public void WarnOnce(Action<ILogger, string, string> warning, string detail)
    {
        if (logger is not null && Warned.GetOrCreateValue(logger).TryAdd((name, warning), true))
            warning(logger, name, detail);
    }

    private static RunningRequest? Running(RunningRequest? request)
    {
        while (request is { _hasEnded: true })
            request = request._around;
        return request;
    }
}
