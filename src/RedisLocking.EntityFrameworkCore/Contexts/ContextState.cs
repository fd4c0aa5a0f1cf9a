using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.OwnTransactions;
using RedisLocking.EntityFrameworkCore.Tracking;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// Holds the fencing state of one <see cref="DbContext"/>: its transaction, its two fences, its entity history, and the requests that use it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The application or the connection disposes the transaction.")]
internal sealed class ContextState
{
    private static readonly ConditionalWeakTable<DbContext, ContextState> States = [];

    private readonly IRelationalConnection _connection;
    private readonly DbContextFencingOptions? _options;
    private readonly bool _hasManager;

    // Requests are registered when they use the context. Resolving the context from the container instead could create it before its tenant is selected.
    private readonly HashSet<RunningRequest> _users = [];
    private OuterTransaction? _outer;
    private TransactionWatch? _watch;
    private TrackingHistory? _history;
    private Unsaved? _unsaved;
    private bool _isSaved;
    private bool _hasUnobservedCommands;

    private ContextState(DbContext context)
    {
        _connection = context.GetService<IRelationalConnection>();
        _options = context.GetInfrastructure().GetService<DbContextFencingOptions>();
        _hasManager = context.GetService<IDbContextTransactionManager>() is FencingTransactionManager;
        var interceptors = context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors ?? [];
        Fence = _hasManager && _options!.GuardOwnTransactions
            ? new ContextFence(_connection, _options.IdleLimit, context.GetService<ConnectionOpenTracker>(), [.. interceptors])
            : null;
    }

    public DbContext Context => _connection.Context;

    public IRelationalConnection Connection => _connection;

    /// <summary>Gets the automatic fence of <c>GuardOwnTransactions</c>, or null if that option is off.</summary>
    public ContextFence? Fence { get; }

    /// <summary>Gets the fence of <c>[Fenced]</c> and <c>GuardAsync</c>, or null outside of a guarded transaction.</summary>
    public TransactionWatch? Watch => _watch is { } watch && !watch.EndIfOver() ? watch : null;

    /// <summary>Gets the current database transaction, or null if there is none or the context doesn't have <c>UseFencing</c>.</summary>
    public OuterTransaction? Outer => _hasManager && _connection.CurrentTransaction is { } current ? Wrap(current) : null;

    /// <summary>Gets the transaction that the application sees. Inside a <c>[Fenced]</c> handler, it can be a savepoint.</summary>
    public IDbContextTransaction? Transaction => _watch?.Savepoints is [.., var innermost] ? innermost : Outer;

    /// <summary>
    /// Gets the most recent transaction, which might have completed. This doesn't access the context, so it's safe while another thread uses the context.
    /// </summary>
    public OuterTransaction? Latest => _outer;

    /// <inheritdoc cref="OuterTransaction.IsHandedOut"/>
    public bool IsHandedOut => _outer is { IsHandedOut: true } && _outer.Inner == _connection.CurrentTransaction;

    /// <summary>Whether the latest command is a LINQ query that contains raw SQL.</summary>
    public bool HasRawSql { get; set; }


    public TrackingHistory History
    {
        get
        {
            if (_history is not { IsCurrent: true })
                _history = new TrackingHistory(Context, observesCommands: KeepsHistory);
            return _history;
        }
    }

    // Tracking how entities were loaded is expensive, and only the reload of a guard needs it. An assembly that uses a guard can be loaded at any time,
    // but a history that has missed a query would treat its results as attached entities.
    private bool KeepsHistory => _options is { GuardUsage: null or { IsPossible: true } } && !_hasUnobservedCommands;

    public static ContextState GetOrCreate(DbContext context) => States.GetOrAdd(context, static context => new ContextState(context));

    /// <summary>Returns the state if it exists. Unlike <see cref="GetOrCreate"/>, this doesn't cause a new context to initialize its services.</summary>
    public static ContextState? Find(DbContext? context) => context is not null && States.TryGetValue(context, out var state) ? state : null;

    public OuterTransaction Wrap(IDbContextTransaction transaction)
    {
        if (_outer?.Inner == transaction)
            return _outer;

        _ = _outer?.DeferredLeases.ReleaseAsync();
        Fence?.OnTransactionStarted();
        return _outer = new OuterTransaction(transaction, _connection, this);
    }

    /// <summary>Returns the watch of the current transaction or <c>TransactionScope</c>, and starts one if there is none.</summary>
    public TransactionWatch StartWatch() => _watch = Watch ?? new TransactionWatch(_connection, History)
    {
        IdleLimit = _options?.IdleLimit,
        RemoveAtEnd = Outer is { } outer ? outer.RemoveAtEnd : null,
    };

    /// <summary>Adds a command to the entity history, which starts with the first command because entities can be loaded before any guard runs.</summary>
    public void AddToHistory(Guid command, CommandSource source, string sql, bool ignoresFilters)
    {
        if (KeepsHistory)
            History.OnCommand(command, source, sql, ignoresFilters);
        else
            _hasUnobservedCommands = true;
    }

    /// <summary>Call this after the results of a command have been read. The context might already be disposed.</summary>
    public void OnResultsRead(Guid command) => _history?.OnResultsRead(command);

    /// <summary>Registers the context with the locked requests of the current async flow. Each request calls back once when it completes.</summary>
    public void RegisterUse()
    {
        if (!_hasManager || RunningRequest.Innermost is null)
            return;

        lock (_users)
        {
            foreach (var request in RunningRequest.InCurrentFlow().Where(request => request.Lease is not null && !_users.Contains(request)))
            {
                _users.Add(request);
                request.OnCompleting(() => OnRequestEnd(request));
            }
        }

        Fence?.DependOnCurrentLocks();
        if (Fence is not null && _outer is { } transaction && transaction.Inner == _connection.CurrentTransaction)
            (RunningRequest.Innermost?.Transactions as ScopeContexts)?.TrackTransaction(this, transaction);
    }

    /// <summary>Records the tokens of the current locks before their handler runs.</summary>
    public async Task RecordTokensAsync(CancellationToken cancellationToken)
    {
        var fence = Fence!;
        if (fence.NeedsWriteLock && ScopeContexts.FindOtherWriter(Context) is { } writer)
        {
            writer.RegisterUse();
            return;
        }

        if (_connection.CurrentTransaction is not null)
            RegisterUse();

        fence.Opens.IsExpected = true;
        await _connection.OpenAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await fence.RecordBeforeHandlerAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            fence.Opens.IsExpected = false;
            await _connection.CloseAsync().ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Releases the leases whose release was deferred for unsaved changes, or passes them to the transaction that now contains those changes.
    /// </summary>
    /// <remarks>
    /// If a running request has borrowed one of these leases, the decision is postponed until it completes, because it might leave new changes.
    /// </remarks>
    public Task AfterSaveAsync()
    {
        Fence?.OnSaved();
        _isSaved = _unsaved is { DeferredLeases.IsLent: true };
        return _isSaved ? Task.CompletedTask : ReleaseSavedAsync();
    }

    /// <summary>Call this when a request starts inside the open transaction. Other requests can run in parallel if they don't use the connection.</summary>
    public void OnRequestStarted(RunningRequest request)
    {
        if (_outer is not { } outer || FencedHandlers.Covers(Context))
            return;

        Fence?.OnRequestStarted(request);
        if (outer.Owner is { } owner)
            request.DeferReleaseTo(owner.DeferredLeases);
        if (outer.IsHandedOut)
            BeforeHandOutAsync().GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="ContextFence.BeforeHandOutAsync"/>
    public Task BeforeHandOutAsync()
    {
        RegisterUse();
        return Fence?.BeforeHandOutAsync() ?? Task.CompletedTask;
    }

    /// <summary>Call this when the context is disposed or returned to its pool. The connection then rolls back any transaction that is still open.</summary>
    public void Reset()
    {
        _ = _outer?.DeferredLeases.ReleaseAsync();
        _ = _unsaved?.DeferredLeases.ReleaseAsync();
        _outer = null;
        _unsaved = null;
        _hasUnobservedCommands = false;
        lock (_users)
            _users.Clear();
        Fence?.Reset();
    }

    private Task ReleaseSavedAsync()
    {
        if (Interlocked.Exchange(ref _unsaved, null) is not var (kept, scope))
            return Task.CompletedTask;

        var transaction = _outer is { IsOpen: true } ? _outer.Owner?.DeferredLeases : ApplicationTransactions.DeferredByScope;
        if (transaction is not null)
        {
            transaction.Heir = kept.Heir ?? transaction.Heir;
            kept.Heir = transaction;
            scope.Track(transaction);
        }

        return kept.ReleaseAsync();
    }

    // This method runs on the request's thread, while a task that outlives the request might still be using the context.
    private void OnRequestEnd(RunningRequest request)
    {
        lock (_users)
        {
            if (!_users.Remove(request))
                return;

            var open = _outer is { IsOpen: true } outer ? outer : null;
            if (open is null)
                _ = _outer?.DeferredLeases.ReleaseAsync(); // The application may have committed through the driver.
            if (Fence is not null)
                DeferReleaseIfNeeded(request, Fence, open);
            else if (open is not null && _watch?.Passed.Includes(request.Lease!) != true)
                request.WarnOfOpenTransaction($"a transaction of {Context.GetType().Name}");
        }
    }

    private void DeferReleaseIfNeeded(RunningRequest request, ContextFence fence, OuterTransaction? open)
    {
        var scope = request.Transactions as ScopeContexts;
        var hasUnsaved = fence.OnRequestCompleted(request, belongsToScope: scope?.Owns(Context, request) is true, hasTransaction: open is not null);
        scope?.OnRequestCompleted(request);
        var transaction = open?.Owner?.DeferredLeases;
        var wasSaved = Interlocked.Exchange(ref _isSaved, false);
        if (transaction is not null)
            request.DeferReleaseTo(transaction);

        // Don't defer the release if the handler has thrown. Its changes are rarely saved, and the caller might retry in another scope.
        if (!hasUnsaved || request.Failure is not null)
        {
            if (wasSaved)
                _ = ReleaseSavedAsync();
            return;
        }

        if (_unsaved?.DeferredLeases is not { HasEnded: false } kept)
        {
            kept = scope!.DeferUntilSave(request.Lease!.Ttl ?? LeaseOptions.DefaultTtl);
            _unsaved = new Unsaved(kept, scope);
        }

        if ((transaction ?? scope!.DeferredLeases) is { } existing)
            existing.Heir = kept;
        else
            request.DeferReleaseTo(kept);
    }

    private sealed record Unsaved(DeferredLeaseSet DeferredLeases, ScopeContexts Scope);
}
