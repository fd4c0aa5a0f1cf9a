using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.OwnTransactions;

namespace RedisLocking.EntityFrameworkCore.Contexts;

/// <summary>Finds the open transactions of the contexts of a scope, because a request may work in one without a command of EF.</summary>
/// <remarks>It asks the scope only for a context that exists or is always the same. Another one could be created before its tenant is chosen.</remarks>
internal sealed class ScopeContexts(IServiceProvider scope, IEnumerable<GuardedContextType> types) : ApplicationTransactions
{
    private readonly ConcurrentQueue<Type> _created = [];
    private readonly Dictionary<LockName, List<HeldLock>> _ended = [];

    public override bool IsAnyOpen => WithOpenTransaction().Any();

    /// <summary>Call it when the options of a context are built.</summary>
    public static void NoteOptions(IServiceProvider services, Type context)
    {
        if (services.GetServices<GuardedContextType>().Any(type => type.Type == context && type.HasScopedOptions))
            (Of(services) as ScopeContexts)?._created.Enqueue(context);
    }

    /// <summary>Another context of the request's scope that has an open transaction in the same database.</summary>
    public static ContextState? FindWriterBeside(DbContext reader) =>
        (RunningRequest.Innermost?.Transactions as ScopeContexts)?.WithOpenTransaction().FirstOrDefault(open =>
            !ReferenceEquals(open.Context, reader) && open.Context.Database.GetConnectionString() == reader.Database.GetConnectionString());

    /// <summary>Notes a lease that has ended before its changes were committed. The scope may take its lock again, for example in a retry.</summary>
    public static void NoteEnded(HeldLock ended)
    {
        if (ended.Request.Transactions is not ScopeContexts scope)
            return;

        lock (scope._ended)
        {
            var earlier = scope._ended.GetValueOrDefault(ended.Claim.Name, []);
            scope._ended[ended.Claim.Name] = [.. earlier.Where(other => !other.HasSuccessor && other != ended), ended];

            // Otherwise a loop in one scope would keep all of its leases.
            earlier.FindAll(other => other.HasSuccessor).ForEach(other => other.Earlier = []);
        }
    }

    public override void NoteStart(RunningRequest request)
    {
        lock (_ended)
        {
            foreach (var held in _ended.Count == 0 ? [] : HeldLock.Of(request).Where(held => held.Request.Transactions == this))
                held.Earlier = _ended.GetValueOrDefault(held.Claim.Name, []).FindAll(ended => ended.Claim.Token < held.Claim.Token);
        }

        foreach (var state in request.IsFenced ? [] : WithOpenTransaction())
            state.NoteStart(request);
    }

    private IEnumerable<ContextState> WithOpenTransaction() => types
        .Where(type => type.IsSameWheneverCreated || _created.Contains(type.Type))
        .Select(type => ContextState.Find(Find(scope, type.Type) as DbContext)).OfType<ContextState>()
        .Where(state => state is { Fence: not null, Latest.IsOpen: true });
}
