using System.Data;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Attributes.Transactions;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.OwnTransactions;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Tells the <see cref="ContextFence"/> of a context when its connection opens, and who opens it.</summary>
internal sealed class OwnConnectionInterceptor : FenceInterceptor, IDbConnectionInterceptor
{
    // That of SqlClient.
    private const int UsualTimeoutSeconds = 30;

    // Dapper opens the connection without EF. The context owns this connection, so the handler needs no removal.
    public DbConnection ConnectionCreated(ConnectionCreatedEventData eventData, DbConnection result)
    {
        var context = eventData.Context;
        result.StateChange += (sender, change) =>
        {
            if (change.CurrentState == ConnectionState.Open && StateOf(context, (DbConnection)sender) is { Fence.Opens.IsThroughEF: false } state)
                AfterOpenByApplication(state);
            else if (change.CurrentState == ConnectionState.Closed)
                AfterClose(context);
        };
        return result;
    }

    // A connection joins a TransactionScope when it opens. So it is opened once before, outside of the scope, to record the tokens with autocommit.
    // EF does not close it again if an earlier user of a pooled context has left it open.
    // The two hooks share no code, because a scope that is bound to its thread must be suppressed and restored on that thread.
    public InterceptionResult ConnectionOpening(DbConnection connection, ConnectionEventData eventData, InterceptionResult result)
    {
        if (StateOf(eventData.Context, connection) is not { Fence: { } fence } state)
            return result;

        if (MustRecordBeforeScope(fence))
        {
            using var alone = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
            state.Connection.Open();
            try
            {
                fence.RecordBeforeTransactionAsync(CancellationToken.None).GetAwaiter().GetResult();
            }
            finally
            {
                state.Connection.Close();
                connection.Close();
            }
        }

        fence.Opens.IsThroughEF = true;
        return result;
    }

    public async ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        if (StateOf(eventData.Context, connection) is not { Fence: { } fence } state)
            return result;

        if (MustRecordBeforeScope(fence))
        {
            using var alone = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
            await state.Connection.OpenAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                await fence.RecordBeforeTransactionAsync(cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                await state.Connection.CloseAsync().ConfigureAwait(false);
                await connection.CloseAsync().ConfigureAwait(false);
            }
        }

        fence.Opens.IsThroughEF = true;
        return result;
    }

    public void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData) =>
        ConnectionOpenedAsync(connection, eventData).GetAwaiter().GetResult();

    public Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default) =>
        StateOf(eventData.Context, connection) is { } state ? AfterOpenAsync(state, cancellationToken) : Task.CompletedTask;

    // For a connection that the application has created, whose event has no handler.
    public void ConnectionClosed(DbConnection connection, ConnectionEndEventData eventData) => AfterClose(eventData.Context);

    public Task ConnectionClosedAsync(DbConnection connection, ConnectionEndEventData eventData)
    {
        AfterClose(eventData.Context);
        return Task.CompletedTask;
    }

    public void ConnectionFailed(DbConnection connection, ConnectionErrorEventData eventData) => FenceOf(eventData.Context)?.Opens.IsThroughEF = false;

    public Task ConnectionFailedAsync(DbConnection connection, ConnectionErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        ConnectionFailed(connection, eventData);
        return Task.CompletedTask;
    }

    // A provider opens further connections for a context, to create its database.
    private static ContextState? StateOf(DbContext? context, DbConnection connection) =>
        context is not null && ContextState.Of(context) is { Fence: not null } state && state.Connection.DbConnection == connection ? state : null;

    private static bool MustRecordBeforeScope(ContextFence fence) =>
        RunningRequest.Innermost is not null && ApplicationTransactions.Ambient is { } scope && fence.CanRecordBefore(scope);

    private static async Task AfterOpenAsync(ContextState state, CancellationToken cancellationToken)
    {
        var (fence, opens) = (state.Fence!, state.Fence!.Opens);
        try
        {
            fence.NoteOpened();
            opens.OnOpened(state.Connection.DbConnection);
            if (!opens.IsOfApplication || RunningRequest.Innermost is null)
                return;

            state.NoteUse();
            if (fence.NeedsTheWriter && ScopeContexts.FindWriterBeside(state.Context) is { } writer)
                writer.NoteUse();
            else
                await fence.RecordForApplicationAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            opens.IsThroughEF = false;
        }
    }

    // If a command breaks the connection, SqlClient closes it, and waits for the open that has raised this event. So the wait has a limit.
    private static void AfterOpenByApplication(ContextState state)
    {
        var seconds = state.Connection.CommandTimeout ?? UsualTimeoutSeconds;
        var mayHang = RunningRequest.Innermost is not null && SqlDatabase.Of(state.Connection.DbConnection) == SqlDatabase.SqlServer;
        var opened = !mayHang ? AfterOpenAsync(state, CancellationToken.None) : Task.Run(() => AfterOpenAsync(state, CancellationToken.None));
        opened.WaitAsync(seconds == 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(2 * seconds), TimeProvider.System).GetAwaiter().GetResult();
    }

    private static void AfterClose(DbContext? context)
    {
        if (ContextState.Find(context)?.Fence is not { } fence)
            return;

        fence.WarnOfOpenConnection(RunningRequest.Find(static request => HeldLock.Of(request).Any()));
        fence.Opens.IsOfApplication = false;
    }
}
