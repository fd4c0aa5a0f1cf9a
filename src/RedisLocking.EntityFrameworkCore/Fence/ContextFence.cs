using Microsoft.EntityFrameworkCore.Storage;
using RedisLocking.Core.Requests.Transactions;
using RedisLocking.EntityFrameworkCore.Commands;
using RedisLocking.EntityFrameworkCore.LateSaves;
using RedisLocking.EntityFrameworkCore.Tokens;
using RedisLocking.Sql;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>
/// Prevents a context from committing under a lock after a newer holder of that lock has recorded its fencing token. This implements
/// <c>GuardOwnTransactions</c>.
/// </summary>
/// <remarks>
/// Each lock has a row in the fence table, which contains the fencing token of the most recent holder that has used the database.
/// <list type="number">
/// <item>
/// <b>The token is recorded</b> in that row before the first command under the lock (<see cref="CommandFence"/>), or earlier (<see cref="TokenRecorder"/>).
/// From then on, no previous holder can commit.
/// </item>
/// <item>
/// <b>The token is checked</b> before each commit, and the row is locked until the transaction ends (<see cref="TransactionFence"/>). A write without a
/// transaction is wrapped in a hidden, library-managed one (<see cref="HiddenTransactions"/>). If the commit might bypass EF Core, the check
/// precedes the write.
/// </item>
/// <item>
/// <b>The work is rejected</b> with <see cref="LockLostException"/> if either step finds a newer token in the row (<see cref="TokenComparison"/>).
/// </item>
/// </list>
/// A commit of a previous holder therefore either precedes the first read of this holder, or is rejected.
/// <para>
/// <see cref="CommandRules"/> selects the steps for each command. <see cref="FenceChecker"/> skips a step if the database is read-only, or if the fence table
/// is missing and EF Core hasn't generated a write. If a write can't get a transaction, its token is only checked beforehand, and a warning is logged.
/// A newer token doesn't reject a query after the handler might have committed a write, or a command that has outlived its request.
/// </para>
/// <para>docs/contributing/parts/fencing.md defines the terms of this package, such as guard, record and hidden transaction.</para>
/// </remarks>
internal sealed class ContextFence
{
    private readonly IRelationalConnection _connection;

    public ContextFence(
        IRelationalConnection connection, DbContextFencingOptions options, ConnectionOpenTracker openTracker, ApplicationInterceptors interceptors)
    {
        _connection = connection;
        Options = options;
        OpenTracker = openTracker;
        Checker = new FenceChecker(connection, options, interceptors);
        Entities = new LockedEntityTracker(connection.Context);
        TransactionTracker = new TransactionTracker(connection, Checker);
        Hidden = new HiddenTransactions(connection, Checker);
        Commands = new CommandFence(connection, Checker, TransactionTracker, Hidden, Entities, openTracker);
    }

    public DbContextFencingOptions Options { get; }

    public ConnectionOpenTracker OpenTracker { get; }

    public FenceChecker Checker { get; }

    public LockedEntityTracker Entities { get; }

    public TransactionTracker TransactionTracker { get; }

    public HiddenTransactions Hidden { get; }

    public CommandFence Commands { get; }

    // The remaining parts have no state, and most contexts without a lock never need them.
    public TransactionFence Transactions => field ??= new TransactionFence(_connection, Checker, TransactionTracker, Pooler);

    public TokenRecorder Recorder => field ??= new TokenRecorder(_connection, Checker, TransactionTracker, OpenTracker, Pooler);

    public PoolerWait Pooler => field ??= new PoolerWait(_connection, Checker, TransactionTracker, Options.BlockingRequests);

    public RequestChanges Changes => field ??= new RequestChanges(_connection.Context, Entities);

    public void OnSaved()
    {
        Hidden.OnSaved();
        Entities.OnSaved();

        // An interceptor might have run this save at the start of another one, which must still be checked.
        Entities.ResetSaveChecks();
    }

    public void OnSaveFailed()
    {
        Hidden.OnSaveFailed();

        // If EF Core began a transaction for the save, it has disposed that transaction by now.
        if (_connection.CurrentTransaction is null && TransactionTracker.Latest is { Rejection: not null, DriverTransaction: { } rejected })
            ConnectionBlock.Remove(rejected);
    }

    /// <summary>Logs a warning if the application has opened the connection directly, because the fence can't see the commands that it sends.</summary>
    /// <remarks>This isn't done when the connection opens, because only the next command shows whether a migration has opened it.</remarks>
    public void WarnOfOpenConnection(RunningRequest? request)
    {
        if (OpenTracker.IsOpenedByApplication && request is not null)
            Checker.Warnings.OnConnectionOpenedByApplication(request);
    }

    /// <summary>Clears the state when the context is disposed or returned to its pool.</summary>
    public void Reset()
    {
        Commands.StopWatching();
        TransactionTracker.Reset();
        Hidden.Reset();
        OpenTracker.OnNoOperationPending();
        Checker.KnownRows.Clear();
        Entities.Clear();
    }
}
