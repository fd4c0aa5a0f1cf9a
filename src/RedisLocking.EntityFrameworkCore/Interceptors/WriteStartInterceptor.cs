using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commits;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Tables;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Reports the writes and commits that an idempotent request sends to its <see cref="RequestWrites"/>. It never changes a command.</summary>
/// <remarks>It must follow the fence's interceptors, so that it doesn't report a command that they reject.</remarks>
internal sealed class WriteStartInterceptor : IDbCommandInterceptor, IDbTransactionInterceptor
{
    // The command is classified here, because the fence can later give it a transaction and append SQL.
    public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        if (CommitTracker.Current is not { } tracker || ContextState.From(eventData.Context) is not { Context: var context } state)
            return result;

        var ambient = result.Transaction is null ? FindAmbientTransaction(state) : null;
        var isInTransaction = result.Transaction is not null || ambient is not null;
        if (FindWriteKind(state, eventData.CommandSource, result.CommandText, isInTransaction) is not { } kind)
            return result;

        var writes = tracker.GetOrCreateWrites<RequestWrites>();
        if (kind.MayCommit || !isInTransaction)
            writes.AddAutocommitted(context, eventData.CommandId, kind);
        else if (ambient is not null)
            writes.AddInAmbient(context, eventData.CommandId, kind, ambient);
        else
            writes.AddInTransaction(context, eventData.CommandId, kind, result.Transaction!, CreateExposureCheck(state));
        return result;
    }

    public InterceptionResult<DbDataReader> ReaderExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result) =>
        ReportSending(eventData, result, CancellationToken.None);

    public ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default) =>
        new(ReportSending(eventData, result, cancellationToken));

    public InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result) =>
        ReportSending(eventData, result, CancellationToken.None);

    public ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        new(ReportSending(eventData, result, cancellationToken));

    public InterceptionResult TransactionCommitting(DbTransaction transaction, TransactionEventData eventData, InterceptionResult result) =>
        ReportCommitting(transaction, result, CancellationToken.None);

    public ValueTask<InterceptionResult> TransactionCommittingAsync(
        DbTransaction transaction, TransactionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default) =>
        new(ReportCommitting(transaction, result, cancellationToken));

    private static InterceptionResult<T> ReportSending<T>(CommandEventData eventData, InterceptionResult<T> result, CancellationToken cancellationToken)
    {
        if (RequestWrites.Current is { } writes)
        {
            // The variable is declared here, so that other requests don't allocate the closure.
            var isCanceled = cancellationToken.IsCancellationRequested;
            writes.ReportToCommand(eventData.Context, eventData.CommandId, command => command.OnSending(isCanceled));
        }

        return result;
    }

    private static InterceptionResult ReportCommitting(DbTransaction transaction, InterceptionResult result, CancellationToken cancellationToken)
    {
        if (RequestWrites.Current is { } writes)
        {
            var isCanceled = cancellationToken.IsCancellationRequested;
            writes.ReportToTransaction(transaction, scope => scope.OnCommitSending(isCanceled));
        }

        return result;
    }

    private static WriteKind? FindWriteKind(ContextState state, CommandSource source, string sql, bool isInTransaction)
    {
        // EF Core begins a transaction for a save that has multiple statements, unless the application has turned that off.
        if (source is CommandSource.SaveChanges)
            return WriteKind.ForSave(isSingleStatement: !isInTransaction && state.Context.Database.AutoTransactionBehavior != AutoTransactionBehavior.Never);

        var isPlainQuery = source is CommandSource.LinqQuery && !state.HasRawSql;
        if (isPlainQuery || source is CommandSource.Migrations or CommandSource.Scaffolding or CommandSource.ValueGenerator)
            return null;

        return WriteKind.Find(source, sql, SqlDatabase.Find(GetProvider(state).Dialect)!);
    }

    private static Transaction? FindAmbientTransaction(ContextState state)
    {
        var transaction = ApplicationTransactions.Ambient ?? ((ITransactionEnlistmentManager)state.Connection).EnlistedTransaction;
        return transaction is not null && GetProvider(state).JoinsScopes ? transaction : null;
    }

    // A [Fenced] handler can obtain its DbTransaction, but isn't allowed to end it.
    private static Func<bool>? CreateExposureCheck(ContextState state)
    {
        var outer = state.LatestTransaction;
        if (outer is null || outer.Inner != state.Connection.CurrentTransaction || RunningRequest.CurrentTransaction is not null)
            return null;

        return () => outer.IsExposed;
    }

    private static DatabaseProvider GetProvider(ContextState state) => DatabaseProvider.Get(state.Context.Database.ProviderName);
}
