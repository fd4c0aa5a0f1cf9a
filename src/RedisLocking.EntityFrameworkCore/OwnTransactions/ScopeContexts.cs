using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Contexts;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Finds the open transactions of a scope's own contexts, because a request may work in one without a command of EF.</summary>
/// <remarks>It asks the scope only for a context that exists or is always the same. Another one could be created before its tenant is chosen.</remarks>
internal sealed class ScopeContexts(IServiceProvider scope, IEnumerable<GuardedContextType> types) : ApplicationTransactions
{
    private readonly ConcurrentQueue<Type> _created = [];

    public override bool IsAnyOpen => WithOpenTransaction().Any();

    /// <summary>Call it when the options of a context are built.</summary>
    public static void NoteOptions(IServiceProvider services, Type context)
    {
        if (services.GetServices<GuardedContextType>().Any(type => type.Type == context && type.HasScopedOptions))
            (Of(services) as ScopeContexts)?._created.Enqueue(context);
    }

    /// <summary>
    /// Leaves the claims of a second context on SQLite to the open transaction of its request, which it would wait for. That database has one
    /// writer, so no other holder can write before the transaction ends, and its commit raises the rows.
    /// </summary>
    public static bool TakeOverClaimsOf(DbContext reader)
    {
        var writer = (RunningRequest.Innermost?.Transactions as ScopeContexts)?.WithOpenTransaction().FirstOrDefault(open =>
            !ReferenceEquals(open.Context, reader) && open.Context.Database.GetConnectionString() == reader.Database.GetConnectionString());
        writer?.NoteUse();
        return writer is not null;
    }

    public override void NoteStart(RunningRequest request)
    {
        foreach (var manager in WithOpenTransaction())
            manager.NoteStart(request);
    }

    private IEnumerable<FencingTransactionManager> WithOpenTransaction() => types
        .Where(type => type.IsSameWheneverCreated || _created.Contains(type.Type))
        .Select(type => Find(scope, type.Type)).OfType<DbContext>()
        .Select(FencingTransactionManager.WithOpenTransaction).OfType<FencingTransactionManager>();
}
