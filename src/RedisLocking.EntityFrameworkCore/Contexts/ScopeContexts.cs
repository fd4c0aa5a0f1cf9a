using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Finds the open transactions of the contexts of a scope, because a request may work in one without a command of EF.</summary>
/// <remarks>It asks the scope only for a context that exists or is always the same. Another one could be created before its tenant is chosen.</remarks>
internal sealed class ScopeContexts(IServiceProvider scope, IEnumerable<GuardedContextType> types, TimeProvider? time = null)
    : ApplicationTransactions(time ?? TimeProvider.System)
{
    private readonly ConcurrentQueue<Type> _created = [];
    private readonly Dictionary<LockName, List<HeldLock>> _ended = [];
    private ImmutableList<(ContextState State, OuterTransaction Transaction)> _used = [];
    private EarlyTokenRecorder? _recorder;

    public override bool IsAnyOpen => Existing().Any(state => state.Latest is { IsOpen: true });

    /// <summary>Call it when the options of a context are built.</summary>
    public static void NoteOptions(IServiceProvider services, Type context)
    {
        if (services.GetServices<GuardedContextType>().Any(type => type.Type == context && type.HasScopedOptions))
            (Of(services) as ScopeContexts)?._created.Enqueue(context);
    }

    /// <summary>Another context of the request or its scope that has an open transaction in the same database.</summary>
    public static ContextState? FindWriterBeside(DbContext reader) =>
        RunningRequest.Innermost?.Transactions is ScopeContexts contexts
            ? contexts.Existing().Concat(contexts._used.Where(used => used.Transaction.IsOpen).Select(used => used.State)).FirstOrDefault(other =>
                other.Latest is { IsOpen: true } && !ReferenceEquals(other.Context, reader)
                    && other.Connection.ConnectionString == reader.Database.GetConnectionString())
            : null;

    /// <summary>Whether the scope has created this context. Call it after a request that has used it.</summary>
    /// <remarks>After an endpoint, the scope can be asked for any context, because its tenant is chosen by then.</remarks>
    public bool Owns(DbContext context, RunningRequest ended)
    {
        try
        {
            return types.Any(type => (CanAsk(type) || (type.IsScoped && ended.MessageType is null))
                && type.Type.IsInstanceOfType(context) && ReferenceEquals(scope.GetService(type.Type), context));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return false; // The scope cannot create such a context, so this one has another origin.
        }
    }

    /// <summary>Notes the transaction of a context that a request has used. It may come from a factory.</summary>
    public void NoteTransaction(ContextState state, OuterTransaction transaction)
    {
        if (!_used.Contains((state, transaction)))
            ImmutableInterlocked.Update(ref _used, static (used, added) => used.RemoveAll(other => !other.Transaction.IsOpen).Add(added), (state, transaction));
    }

    /// <summary>Notes the leases that end before their changes are committed. The scope may take their locks again, for example in a retry.</summary>
    public void NoteEnd(RunningRequest request)
    {
        lock (_ended)
        {
            foreach (var ended in HeldLock.Of(request).Where(held => held.IsNeededLater))
            {
                var earlier = _ended.GetValueOrDefault(ended.Claim.Name, []);
                _ended[ended.Claim.Name] = [.. earlier.Where(other => !other.HasSuccessor && other != ended), ended];

                // Otherwise a loop in one scope would keep all of its leases.
                earlier.FindAll(other => other.HasSuccessor).ForEach(other => other.Earlier = []);
            }
        }
    }

    public override void NoteStart(RunningRequest request)
    {
        lock (_ended)
        {
            foreach (var held in _ended.Count == 0 ? [] : HeldLock.Of(request).Where(held => held.Request.Transactions == this))
                held.Earlier = _ended.GetValueOrDefault(held.Claim.Name, []).FindAll(ended => ended.Claim.Token < held.Claim.Token);
        }

        foreach (var state in request.IsFenced ? [] : Existing())
        {
            if (state.Latest is { IsOpen: true })
                state.NoteStart(request);
            else
                state.Fence!.WarnOfOpenConnection(request);
        }
    }

    public override Task BeforeHandlerAsync(CancellationToken cancellationToken) =>
        types.Any(static type => type.RecordsTokenOnAcquire) ? GetRecorder().RecordAsync(cancellationToken) : Task.CompletedTask;

    private EarlyTokenRecorder GetRecorder() => LazyInitializer.EnsureInitialized(ref _recorder, () => new EarlyTokenRecorder(scope, types));

    private bool CanAsk(GuardedContextType type) => type.IsSameWheneverCreated || _created.Contains(type.Type);

    private IEnumerable<ContextState> Existing() => types
        .Where(CanAsk)
        .Select(type => ContextState.Find(Find(scope, type.Type) as DbContext)).OfType<ContextState>()
        .Where(state => state.Fence is not null);
}
