using System.Data;
using System.Transactions;
using IsolationLevel = System.Data.IsolationLevel;

namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

internal sealed partial class ScenarioRun
{
    private static readonly ScenarioStep Save = new(Act.SaveChanges, IsAsync: true, []);
    private static readonly ScenarioStep Change = new(Act.LoadAndChange, IsAsync: true, []);

    // HandlerGenerator covers the stricter isolation levels, at which a transaction from before the lock can fail.
    private IsolationLevel Level => main.IsSqlite ? IsolationLevel.Unspecified : IsolationLevel.ReadCommitted;

    private async Task<object?> RunBlockAsync(ScenarioStep step, Frame frame)
    {
        if (LockedRequest.Find(step.Act) is { } request)
            return await SendAsync(step, frame, request);

        await (step.Act switch
        {
            Act.SendAndReturnEarly or Act.SendAndTimeOut => SendAndStopWaitingAsync(step, frame),
            Act.ResumeAbandonedHandler => ResumeAbandonedHandlerAsync(step),
            Act.CompleteAbandonedHandler => CompleteAbandonedHandlerAsync(),
            Act.Transaction or Act.TransactionRolledBack => InTransactionAsync(step, frame),
            Act.TransactionScope => InScopeAsync(step, frame),
            Act.OpenConnection => WhileOpenAsync(step, frame),
            Act.ContextOfFactory or Act.ContextOfNewScope => InSecondContextAsync(step, frame),
            Act.SqlFenceOnOwnConnection => InSqlFenceAsync(step, frame),
            Act.BackgroundTaskThatSavesLater => StartInBackgroundAsync(step, frame),
            _ => CatchAsync(step, frame),
        });
        return null;
    }

    private async Task<object?> SendAsync(ScenarioStep step, Frame frame, LockedRequest request)
    {
        var session = frame.Session;
        var isFenced = step.Act == Act.SendFenced;
        var wasInTransaction = session.IsInTransaction;
        var wasHeld = server.Holds(request.Name);
        LockAcquisition? acquisition = null;
        try
        {
            var message = isFenced && !server.HasFencing ? LockedRequest.CreateExclusiveMessage(request.Name) : request.Message;
            await _scope.GetRequiredService<IMessageLocks>().RunAsync(message, _scope, async _ =>
            {
                var inside = OnAcquired(request, frame);
                acquisition = inside.Acquisitions[^1];
                session.IsInTransaction |= isFenced;
                await RunAsync(isFenced ? [.. step.Body, Save] : step.Body, inside);

                // A read lock or a permit is released with its handler, so a later save doesn't run under it.
                if (!request.IsExclusive && session.HasChanges)
                    acquisition.Rows.Clear();
            });
            return null;
        }
        catch (LockConflictException) when (acquisition is null)
        {
            return "a conflict";
        }
        catch (HandlerException) when (!wasHeld && !HasTransaction)
        {
            _lastStep = $"the handler of `{step}` has thrown";
            // Unless a transaction needs it, a failed handler must release its lock immediately.
            RecordLateRelease(server.Locks.Held.Where(name => name == request.Name));
            throw;
        }
        finally
        {
            session.IsInTransaction = wasInTransaction;
        }
    }

    /// <summary>Records that a request has acquired its lock, and returns the frame of its handler.</summary>
    private Frame OnAcquired(LockedRequest request, Frame frame)
    {
        var lease = _scope.GetRequiredService<ILockLeaseAccessor>().Lease!;
        var acquisition = new LockAcquisition(request, lease, openBefore: frame.Session.HoldsConnection ? frame.Session.Db : null);
        Acquisitions.Add(acquisition);
        var inside = AssignNewRow(frame with { Acquisitions = [.. frame.Acquisitions, acquisition] });
        ReachMoment($"when the lock '{request.Name}' is granted");
        return inside;
    }

    private async Task InTransactionAsync(ScenarioStep step, Frame frame)
    {
        var database = frame.Session.Db.Database;
        var transaction = step.IsAsync ? await database.BeginTransactionAsync(Level) : database.BeginTransaction(Level);
        frame.Session.IsInTransaction = true;
        try
        {
            await RunAsync(step.Body, frame);
            if (step.Act == Act.Transaction)
                await InvokeAsync(step, transaction.Commit, transaction.CommitAsync);
            else
                await InvokeAsync(step, transaction.Rollback, transaction.RollbackAsync);
        }
        finally
        {
            frame.Session.IsInTransaction = false;
            await InvokeAsync(step, transaction.Dispose, _ => transaction.DisposeAsync().AsTask());
        }
    }

    private async Task InScopeAsync(ScenarioStep step, Frame frame)
    {
        var options = new TransactionOptions { IsolationLevel = System.Transactions.IsolationLevel.ReadCommitted };
        using var scope = new TransactionScope(TransactionScopeOption.Required, options, TransactionScopeAsyncFlowOption.Enabled);
        await RunAsync(step.Body, frame);
        scope.Complete();
    }

    private async Task WhileOpenAsync(ScenarioStep step, Frame frame)
    {
        var database = frame.Session.Db.Database;
        await InvokeAsync(step, database.OpenConnection, database.OpenConnectionAsync);
        frame.Session.IsOpen = true;
        try
        {
            await RunAsync(step.Body, frame);
        }
        finally
        {
            frame.Session.IsOpen = false;
            await InvokeAsync(step, database.CloseConnection, _ => database.CloseConnectionAsync());
        }
    }

    private async Task InSecondContextAsync(ScenarioStep step, Frame frame)
    {
        await using var scope = server.Services.CreateAsyncScope();
        await using var db = step.Act == Act.ContextOfNewScope
            ? scope.ServiceProvider.GetRequiredService<StoreDb>()
            : await _scope.GetRequiredService<IDbContextFactory<StoreDb>>().CreateDbContextAsync();
        var session = NewSession(db, frame.Session.Database);
        _sessions.Add(session);
        try
        {
            await RunAsync(step.Body, AssignNewRow(frame with { Session = session }));
        }
        finally
        {
            _sessions.Remove(session);
        }
    }

    private async Task InSqlFenceAsync(ScenarioStep step, Frame frame)
    {
        var fence = new SqlFence(dialect: main.Dialect);
        await using var connection = Drivers.CreateConnection(main.Database.Provider, frame.Session.Database.GetConnectionString(isPoolOfOne: false));
        await connection.OpenAsync();
        Drivers.DisableDiskSync(connection);
        await using var transaction = await connection.BeginTransactionAsync(Level);

        // Only the innermost lease is guarded, so no other lock protects this row.
        var acquisition = frame.Acquisitions[^1];
        await fence.GuardAsync(transaction, acquisition.Lease);
        var row = AssignNewRow(frame with { Acquisitions = [acquisition] }).Row;
        await ExecuteScalarAsync(step, connection, transaction, GetUpdateSql(row));
        _isInSqlFence = true;
        try
        {
            await RunAsync(step.Body, frame);
            await transaction.CommitAsync();
        }
        finally
        {
            _isInSqlFence = false;
        }
    }

    // The task runs its body immediately, and saves after the request's scope is disposed. No lock protects its row.
    private async Task StartInBackgroundAsync(ScenarioStep step, Frame frame)
    {
        var paused = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var resume = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var task = Task.Run(async () =>
        {
            await using var scope = server.Services.CreateAsyncScope();
            var session = NewSession(scope.ServiceProvider.GetRequiredService<StoreDb>(), frame.Session.Database);
            var inside = AssignNewRow(new Frame(session, frame.Row, [], IsInBackground: true));
            var failure = await Record.ExceptionAsync(() => RunAsync(step.Body, inside));

            // A context isn't thread-safe, so the request must not access this one.
            var detections = 0;
            session.Db.ChangeTracker.DetectingAllChanges += (_, _) => detections++;
            paused.SetResult();
            await resume.Task;
            Results.Add(new Result(step, $"{detections} calls of DetectChanges from another thread", Failure: null));

            // Each step records its own failure, so the exception is ignored.
            if (failure is null)
                _ = await Record.ExceptionAsync(() => RunAsync([Save, Change, Save], inside));
        });
        _background.Add((resume, task));
        var firstCompleted = await Task.WhenAny(paused.Task, task);
        await firstCompleted;
    }

    private async Task CatchAsync(ScenarioStep step, Frame frame)
    {
        var failure = await Record.ExceptionAsync(() => RunAsync(step.Body, frame));
        if (failure is null)
            return;

        _hasDroppedChanges |= frame.Session.HasChanges;
        frame.Session.Db.ChangeTracker.Clear();
    }
}
