using System.Data;
using System.Data.Common;
using System.Runtime.ExceptionServices;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Fence;
using RedisLocking.EntityFrameworkCore.Guards;
using RedisLocking.EntityFrameworkCore.Reloading;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Reports the commands of a context to its <see cref="ContextState"/>, so that it can record and check the fencing tokens.</summary>
internal sealed class CommandInterceptor : FenceInterceptor, IDbCommandInterceptor
{
    // EF Core calls this method for every kind of command, before it opens a closed connection.
    public DbCommand CommandInitialized(CommandEndEventData eventData, DbCommand result)
    {
        // A command without a context, such as one from a HiLo value generator, is about to open the connection. Don't attribute that to the application.
        if (eventData is { Context: null, Connection.State: ConnectionState.Closed })
            ConnectionOpenTracker.ExpectWithoutContext(eventData.Connection);

        var hasRawSql = QueryTags.Remove(result, QueryTags.RawSql);
        var ignoresFilters = QueryTags.Remove(result, QueryTags.IgnoresFilters);
        var filteredIncludes = QueryTags.RemoveFilteredIncludes(result);
        if (ContextState.From(eventData.Context) is not { } state)
            return result;

        var source = eventData.CommandSource;
        state.OnCommandCreated(hasRawSql);
        foreach (var collection in filteredIncludes)
            state.History.OnFilteredInclude(collection);

        // A migration doesn't register the context with the request, because it might be the one that creates the fence table.
        if (source != CommandSource.Migrations)
            state.Requests.RegisterUse();

        ContextGuard.ThrowIfBypassedBy(result, source, state);
        if (source is not (CommandSource.Migrations or CommandSource.Scaffolding))
            state.History.OnCommand(eventData.CommandId, source, result.CommandText, ignoresFilters);
        return result;
    }

    public InterceptionResult<DbDataReader> ReaderExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result) =>
        Wait(BeforeCommandAsync(command, eventData, default), result);

    public async ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default)
    {
        var sent = await BeforeCommandAsync(command, eventData, cancellationToken).ConfigureAwait(false);
        return sent is null ? result : InterceptionResult<DbDataReader>.SuppressWithResult(await sent.GetReaderAsync(cancellationToken).ConfigureAwait(false));
    }

    public InterceptionResult<int> NonQueryExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<int> result) =>
        Wait(BeforeCommandAsync(command, eventData, default), result);

    public async ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
    {
        var sent = await BeforeCommandAsync(command, eventData, cancellationToken).ConfigureAwait(false);
        return sent is null ? result : InterceptionResult<int>.SuppressWithResult(await sent.GetRowCountAsync(cancellationToken).ConfigureAwait(false));
    }

    public InterceptionResult<object> ScalarExecuting(DbCommand command, CommandEventData eventData, InterceptionResult<object> result) =>
        Wait(BeforeCommandAsync(command, eventData, default), result);

    public ValueTask<InterceptionResult<object>> ScalarExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<object> result, CancellationToken cancellationToken = default) =>
        WaitAsync(BeforeCommandAsync(command, eventData, cancellationToken), result);

    public DbDataReader ReaderExecuted(DbCommand command, CommandExecutedEventData eventData, DbDataReader result)
    {
        var state = ContextState.Find(eventData.Context);
        state?.TransactionTracker.FindHidden(command)?.OnReaderOpened(result);

        // The later statements of a large save run while its results are read.
        if (eventData.CommandSource != CommandSource.SaveChanges)
            state?.Commands.StopWatching();
        return result;
    }

    public ValueTask<DbDataReader> ReaderExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, DbDataReader result, CancellationToken cancellationToken = default) =>
        new(ReaderExecuted(command, eventData, result));

    public int NonQueryExecuted(DbCommand command, CommandExecutedEventData eventData, int result) =>
        Wait(AfterNonQueryAsync(command, eventData.Context, result), result);

    public ValueTask<int> NonQueryExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, int result, CancellationToken cancellationToken = default) =>
        WaitAsync(AfterNonQueryAsync(command, eventData.Context, result), result);

    public object? ScalarExecuted(DbCommand command, CommandExecutedEventData eventData, object? result) =>
        Wait(AfterCommandAsync(command, eventData.Context), result);

    public ValueTask<object?> ScalarExecutedAsync(
        DbCommand command, CommandExecutedEventData eventData, object? result, CancellationToken cancellationToken = default) =>
        WaitAsync(AfterCommandAsync(command, eventData.Context), result);

    public InterceptionResult DataReaderClosing(DbCommand command, DataReaderClosingEventData eventData, InterceptionResult result) =>
        Wait(CloseReaderAndCommitAsync(command, eventData), result);

    public ValueTask<InterceptionResult> DataReaderClosingAsync(DbCommand command, DataReaderClosingEventData eventData, InterceptionResult result) =>
        WaitAsync(CloseReaderAndCommitAsync(command, eventData), result);

    public InterceptionResult DataReaderDisposing(DbCommand command, DataReaderDisposingEventData eventData, InterceptionResult result)
    {
        ContextState.Find(eventData.Context)?.ExistingHistory?.OnResultsRead(eventData.CommandId);
        return result;
    }

    public void CommandFailed(DbCommand command, CommandErrorEventData eventData) => CommandFailedAsync(command, eventData).GetAwaiter().GetResult();

    public async Task CommandFailedAsync(DbCommand command, CommandErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        // EF Core also calls this method if the fence's own statements before the command have failed.
        if (ContextState.Find(eventData.Context) is not { } state)
            return;

        FindGuarded(state, command)?.OnError();
        var rejection = state.Commands.ExplainFailure(command, eventData.Exception);
        await AfterFailureAsync(command, eventData, eventData.Exception).ConfigureAwait(false);
        if (rejection is null)
            return;

        if (eventData.CommandSource == CommandSource.SaveChanges)
            UnwrapWhenSaveFails(eventData.Context!, rejection);
        throw rejection;
    }

    public void CommandCanceled(DbCommand command, CommandEndEventData eventData) => CommandCanceledAsync(command, eventData).GetAwaiter().GetResult();

    public Task CommandCanceledAsync(DbCommand command, CommandEndEventData eventData, CancellationToken cancellationToken = default) =>
        AfterFailureAsync(command, eventData, failure: null);

    /// <inheritdoc cref="CommandFence.BeforeCommandAsync"/>
    private static async Task<CombinedCommand?> BeforeCommandAsync(DbCommand command, CommandEventData eventData, CancellationToken cancellationToken)
    {
        if (ContextState.From(eventData.Context) is not { } state)
            return null;

        // The mark comes first, because the fence can send the command.
        if (ContextState.FindMark(state.Context) is { } mark)
            await mark.BeforeCommandAsync(command, eventData, state.HasRawSql, cancellationToken).ConfigureAwait(false);
        if (state.Commands.TrySkip(eventData.CommandSource))
            return null;

        var initialFacts = new CommandFacts(eventData.CommandSource, state.HasRawSql)
        {
            IsGuarded = FindGuarded(state, command) is not null,
            IsReload = state.ExistingHistory is { Refresh.IsRunning: true },
        };
        var (facts, locks) = await state.Commands.PrepareAsync(command, initialFacts, state.IsExposed, eventData.IsAsync).ConfigureAwait(false);
        var writer = facts.HasLocks ? state.FindOtherWriter() : null;
        var steps = CommandRules.Decide(facts with { HasOtherWriter = writer is not null });
        if (steps.HasFlag(FenceSteps.DeferToOtherWriter))
            writer!.Requests.RegisterUse();

        try
        {
            return await state.Commands.BeforeCommandAsync(command, facts, steps, locks, cancellationToken).ConfigureAwait(false);
        }
        catch (LockLostException rejection) when (eventData.CommandSource == CommandSource.SaveChanges)
        {
            UnwrapWhenSaveFails(state.Context, rejection);
            throw;
        }
    }

    private static GuardedTransaction? FindGuarded(ContextState state, DbCommand command) =>
        state.Guarded ?? FencedHandlers.FindJoined(state.Context, command.Transaction);

    // EF Core wraps the rejection in a DbUpdateException, which handlers often treat as a duplicate key. Throwing from the event replaces that exception.
    private static void UnwrapWhenSaveFails(DbContext context, LockException rejection)
    {
        context.SaveChangesFailed += Unwrap;

        void Unwrap(object? sender, SaveChangesFailedEventArgs failed)
        {
            context.SaveChangesFailed -= Unwrap;
            if (failed.Exception.InnerException == rejection)
                ExceptionDispatchInfo.Throw(rejection);
        }
    }

    private static async Task AfterNonQueryAsync(DbCommand command, DbContext? context, int changedRows)
    {
        await AfterCommandAsync(command, context).ConfigureAwait(false);
        if (ContextState.FindMark(context) is { } mark)
            await mark.AfterNonQueryAsync(changedRows).ConfigureAwait(false);
    }

    private static async Task AfterFailureAsync(DbCommand command, CommandEventData eventData, Exception? failure)
    {
        await AfterCommandAsync(command, eventData.Context, hasFailed: true).ConfigureAwait(false);

        // A save can also fail while its results are read, so ContextMark.SaveAsync handles its failures.
        if (eventData.CommandSource != CommandSource.SaveChanges && ContextState.Find(eventData.Context)?.Mark is { } mark)
            await mark.AfterFailureAsync(failure).ConfigureAwait(false);
    }

    private static Task AfterCommandAsync(DbCommand command, DbContext? context, bool hasFailed = false)
    {
        var state = ContextState.Find(context);
        state?.Commands.StopWatching();
        return state?.TransactionTracker.FindHidden(command) is null ? Task.CompletedTask : state.Hidden.EndAsync(hasFailed);
    }

    // The reader must be closed before the commit. EF Core closes it again, which has no effect.
    private static async Task CloseReaderAndCommitAsync(DbCommand command, DataReaderClosingEventData eventData)
    {
        var state = ContextState.Find(eventData.Context);
        state?.Commands.StopWatching();
        if (command.Transaction is null || state?.TransactionTracker.FindHidden(command) is null)
            return;

        var hasFailed = true;
        try
        {
            await eventData.DataReader.CloseAsync().ConfigureAwait(false);
            hasFailed = false;
        }
        finally
        {
            await state.Hidden.EndAsync(hasFailed).ConfigureAwait(false);
        }
    }
}
