using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>
/// Finds the open transactions of the contexts in a service scope, because a request can work in such a transaction without sending an EF Core command.
/// </summary>
/// <remarks>
/// A context is resolved only if it already exists or is independent of its scope. Any other context could be created before its tenant is selected.
/// </remarks>
internal sealed class ScopeContexts(IServiceProvider scope, IEnumerable<GuardedContextType> types, TimeProvider? time = null)
    : ApplicationTransactions(time ?? TimeProvider.System)
{
    private readonly ConcurrentQueue<Type> _created = [];
    private readonly Dictionary<LockName, List<HeldLock>> _ended = [];
    private ImmutableList<(ContextState State, OuterTransaction Transaction)> _used = [];
    private EarlyTokenRecorder? _recorder;

    public override bool IsAnyOpen => GetExistingContexts().Any(state => state.Latest is { IsOpen: true });

    /// <summary>Call this when the options of a context are built, which shows that the scope is creating that context.</summary>
    public static void OnOptionsBuilt(IServiceProvider services, Type context)
    {
        if (services.GetServices<GuardedContextType>().Any(type => type.Type == context && type.HasScopedOptions))
            (From(services) as ScopeContexts)?._created.Enqueue(context);
    }

    /// <summary>Returns another context of the request or its scope that has an open transaction in the same database, or null.</summary>
    public static ContextState? FindOtherWriter(DbContext reader)
    {
        if (RunningRequest.Innermost?.Transactions is not ScopeContexts contexts)
            return null;

        var usedByRequests = contexts._used.Where(used => used.Transaction.IsOpen).Select(used => used.State);
        return contexts.GetExistingContexts().Concat(usedByRequests).FirstOrDefault(other =>
            other.Latest is { IsOpen: true }
            && !ReferenceEquals(other.Context, reader)
            && other.Connection.ConnectionString == reader.Database.GetConnectionString());
    }

    /// <summary>Returns whether the context belongs to this scope. Call this when a request that has used the context completes.</summary>
    /// <remarks>After an endpoint, any scoped context can be resolved, because its tenant has been selected by then.</remarks>
    public bool Owns(DbContext context, RunningRequest ended)
    {
        try
        {
            return types.Any(type => (CanResolve(type) || (type.IsScoped && ended.MessageType is null))
                && type.Type.IsInstanceOfType(context) && ReferenceEquals(scope.GetService(type.Type), context));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false; // The scope can't create a context of this type, so it didn't create this one.
        }
    }

    /// <summary>Tracks the transaction of a context that a request has used. The context can come from a factory.</summary>
    public void TrackTransaction(ContextState state, OuterTransaction transaction)
    {
        if (!_used.Contains((state, transaction)))
            ImmutableInterlocked.Update(ref _used, static (used, added) => used.RemoveAll(other => !other.Transaction.IsOpen).Add(added), (state, transaction));
    }

    /// <summary>
    /// Tracks the leases of a request that completes before its changes are committed. The scope might acquire the same locks again, for example in a retry.
    /// </summary>
    public void OnRequestCompleted(RunningRequest request)
    {
        lock (_ended)
        {
            foreach (var ended in HeldLock.From(request).Where(held => held.IsNeededLater))
            {
                var previous = _ended.GetValueOrDefault(ended.Claim.Name, []);
                _ended[ended.Claim.Name] = [.. previous.Where(other => !other.HasSuccessor && other != ended), ended];

                // Otherwise, a loop in one scope would retain all of its leases.
                previous.FindAll(other => other.HasSuccessor).ForEach(other => other.PreviousLeases = []);
            }
        }
    }

    public override void OnRequestStarted(RunningRequest request)
    {
        lock (_ended)
        {
            foreach (var held in _ended.Count == 0 ? [] : HeldLock.From(request).Where(held => held.Request.Transactions == this))
                held.PreviousLeases = _ended.GetValueOrDefault(held.Claim.Name, []).FindAll(ended => ended.Claim.Token < held.Claim.Token);
        }

        foreach (var state in request.IsFenced ? [] : GetExistingContexts())
        {
            if (state.Latest is { IsOpen: true })
                state.OnRequestStarted(request);
            else
                state.Fence!.WarnOfOpenConnection(request);
        }
    }

    public override Task BeforeHandlerAsync(CancellationToken cancellationToken) =>
        types.Any(static type => type.RecordsTokenOnAcquire) ? GetRecorder().RecordAsync(cancellationToken) : Task.CompletedTask;

    private EarlyTokenRecorder GetRecorder() => LazyInitializer.EnsureInitialized(ref _recorder, () => new EarlyTokenRecorder(scope, types));

    private bool CanResolve(GuardedContextType type) => type.IsIndependentOfScope || _created.Contains(type.Type);

    private IEnumerable<ContextState> GetExistingContexts() => types
        .Where(CanResolve)
        .Select(type => ContextState.Find(Find(scope, type.Type) as DbContext)).OfType<ContextState>()
        .Where(state => state.Fence is not null);
}
