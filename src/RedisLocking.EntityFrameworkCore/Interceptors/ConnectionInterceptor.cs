using System.Data;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Contexts;
using RedisLocking.EntityFrameworkCore.Tokens;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Reports to the <see cref="ContextState"/> of a context when its connection opens, and whether EF Core or the application opened it.</summary>
/// <remarks>
/// If the application opens the connection, the tokens are recorded then, because it can read without EF Core. On SQL Server, that is possible only if it
/// opens the connection through EF Core.
/// </remarks>
internal sealed class ConnectionInterceptor : FenceInterceptor, IDbConnectionInterceptor
{
    // Libraries such as Dapper open the connection without EF Core, which can only be detected through the StateChange event. The context owns the
    // connection, so the event handler doesn't need to be removed.
    public DbConnection ConnectionCreated(ConnectionCreatedEventData eventData, DbConnection result)
    {
        var context = eventData.Context;
        result.StateChange += (sender, change) => OnStateChange(context, (DbConnection)sender, change.CurrentState);
        return result;
    }

    // A connection enlists in the ambient TransactionScope when it opens, but the fencing tokens should be committed independently of that scope. If tokens
    // still have to be recorded and a second connection is safe to open, this method first opens the connection with the scope suppressed, records the
    // tokens, and closes it again. It also closes the DbConnection directly, because EF Core doesn't close it if a previous user of a pooled context left
    // it open.
    //
    // The synchronous and asynchronous methods share no code, because a thread-bound scope must be suppressed and restored on its own thread.
    public InterceptionResult ConnectionOpening(DbConnection connection, ConnectionEventData eventData, InterceptionResult result)
    {
        if (FindOwner(eventData.Context, connection) is not { } state)
            return result;

        if (MustRecordBeforeScope(state))
        {
            using var suppressed = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
            state.Connection.Open();
            try
            {
                state.Recorder.RecordBeforeTransactionAsync(CancellationToken.None).GetAwaiter().GetResult();
            }
            finally
            {
                state.Connection.Close();
                connection.Close();
            }
        }

        state.OpenTracker.OnOpeningThroughEF();
        return result;
    }

    public async ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        if (FindOwner(eventData.Context, connection) is not { } state)
            return result;

        if (MustRecordBeforeScope(state))
        {
            using var suppressed = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
            await state.Connection.OpenAsync(cancellationToken).ConfigureAwait(false);
            try
            {
                await state.Recorder.RecordBeforeTransactionAsync(cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                await state.Connection.CloseAsync().ConfigureAwait(false);
                await connection.CloseAsync().ConfigureAwait(false);
            }
        }

        state.OpenTracker.OnOpeningThroughEF();
        return result;
    }

    public void ConnectionOpened(DbConnection connection, ConnectionEndEventData eventData) =>
        ConnectionOpenedAsync(connection, eventData).GetAwaiter().GetResult();

    public Task ConnectionOpenedAsync(DbConnection connection, ConnectionEndEventData eventData, CancellationToken cancellationToken = default) =>
        FindOwner(eventData.Context, connection) is { } state ? AfterOpenAsync(state, cancellationToken) : Task.CompletedTask;

    public InterceptionResult ConnectionClosing(DbConnection connection, ConnectionEventData eventData, InterceptionResult result) =>
        Wait(BeforeCloseAsync(eventData.Context), result);

    public ValueTask<InterceptionResult> ConnectionClosingAsync(DbConnection connection, ConnectionEventData eventData, InterceptionResult result) =>
        WaitAsync(BeforeCloseAsync(eventData.Context), result);

    // Needed for a connection that the application has created, because ConnectionCreated hasn't subscribed to its StateChange event.
    public void ConnectionClosed(DbConnection connection, ConnectionEndEventData eventData) => AfterClose(eventData.Context);

    public Task ConnectionClosedAsync(DbConnection connection, ConnectionEndEventData eventData)
    {
        AfterClose(eventData.Context);
        return Task.CompletedTask;
    }

    public void ConnectionFailed(DbConnection connection, ConnectionErrorEventData eventData) =>
        ContextState.From(eventData.Context)?.OpenTracker.OnOpeningEnded();

    public Task ConnectionFailedAsync(DbConnection connection, ConnectionErrorEventData eventData, CancellationToken cancellationToken = default)
    {
        ConnectionFailed(connection, eventData);
        return Task.CompletedTask;
    }

    private static void OnStateChange(DbContext? context, DbConnection connection, ConnectionState newState)
    {
        if (newState == ConnectionState.Open)
        {
            // If EF Core is opening the connection, ConnectionOpened is called next and does this work.
            if (FindOwner(context, connection) is { OpenTracker.IsOpeningThroughEF: false } state)
                AfterOpenAsync(state, CancellationToken.None).GetAwaiter().GetResult();
        }
        else if (newState == ConnectionState.Closed)
        {
            AfterClose(context);
        }
    }

    // A provider can open additional connections for a context, for example to create the database. Those are ignored.
    private static ContextState? FindOwner(DbContext? context, DbConnection connection) =>
        ContextState.From(context) is { } state && state.Connection.DbConnection == connection ? state : null;

    private static bool MustRecordBeforeScope(ContextState state) =>
        RunningRequest.Innermost is not null && ApplicationTransactions.Ambient is { } scope && state.Recorder.CanRecordBeforeScope(scope);

    private static async Task AfterOpenAsync(ContextState state, CancellationToken cancellationToken)
    {
        var openTracker = state.OpenTracker;
        try
        {
            state.Checker.KnownRows.OnConnectionOpened();
            openTracker.OnOpened(state.Connection.DbConnection);
            if (!openTracker.IsOpenedByApplication || RunningRequest.Innermost is null)
                return;

            state.Requests.RegisterUse();
            var isDeferred = state.TryDeferToOtherWriter();
            if (!isDeferred)
                await state.Recorder.RecordForApplicationAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            openTracker.OnOpeningEnded();
        }
    }

    private static Task? BeforeCloseAsync(DbContext? context) => ContextState.Find(context)?.Checker.BeforeConnectionClosesAsync().AsTask();

    private static void AfterClose(DbContext? context)
    {
        if (ContextState.Find(context) is not { } state)
            return;

        var lockedRequest = RunningRequest.Find(static request => HeldLock.From(request).Count > 0);
        state.WarnOfOpenConnection(lockedRequest);
        state.OpenTracker.OnClosed();
    }
}
