using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace RedisLocking.EntityFrameworkCore.Fence;

/// <summary>
/// Tracks whether EF Core or the application opens the connection of a context. The application does so to send SQL without EF Core, for example with Dapper.
/// </summary>
/// <remarks>
/// EF Core opens the connection for a query before it calls any command interceptor. However, it calls the concurrency detector before it opens the
/// connection, so this class wraps that detector to determine whether an EF Core operation is running.
/// </remarks>
internal sealed class ConnectionOpenTracker(IConcurrencyDetector detector, IDbContextOptions options) : IConcurrencyDetector
{
    private static readonly ConditionalWeakTable<DbConnection, object?> ExpectedWithoutContext = [];

    private readonly bool _detectsOperations = options.FindExtension<CoreOptionsExtension>()?.ThreadSafetyChecksEnabled ?? true;
    private int _runningOperationCount;
    private bool _expectsOpenByEF;

    /// <summary>Gets whether EF Core is opening the connection, for its own operation or for the application's <c>OpenConnection</c> call.</summary>
    public bool IsOpeningThroughEF { get; private set; }

    /// <summary>Gets whether the application has opened the connection, and it is still open.</summary>
    public bool IsOpenedByApplication { get; private set; }

    /// <summary>Gets whether EF Core has opened the connection for its next command, so that the application can't have begun a transaction on it.</summary>
    public bool IsOpenedForNextCommand { get; private set; }

    // If thread safety checks are disabled, EF Core doesn't call the detector. Whenever EF Core opens the connection, it's then assumed to do so for its
    // own operation.
    private bool IsOpeningForEFOperation => IsOpeningThroughEF && (_expectsOpenByEF || _runningOperationCount > 0 || !_detectsOperations);

    /// <summary>Indicates that EF Core, not the application, is about to open the connection.</summary>
    /// <remarks>This method is static because a HiLo value generator creates its command without a reference to the context.</remarks>
    public static void ExpectWithoutContext(DbConnection connection) => ExpectedWithoutContext.AddOrUpdate(connection, null);

    /// <summary>Reports that EF Core is about to open the connection for a transaction, or for a command that isn't a query or a save.</summary>
    public void OnOperationPending() => _expectsOpenByEF = true;

    /// <summary>Reports that the pending operation has its connection, or was abandoned.</summary>
    public void OnNoOperationPending()
    {
        _expectsOpenByEF = false;
        IsOpenedForNextCommand = false;
    }

    public void OnOpeningThroughEF() => IsOpeningThroughEF = true;

    public void OnOpeningEnded() => IsOpeningThroughEF = false;

    public void OnCommandStarting(CommandSource source)
    {
        OnNoOperationPending();

        // A migration opens the connection in the same way as the application does, so it can only be recognized when it sends its first command.
        if (source == CommandSource.Migrations)
            IsOpenedByApplication = false;
    }

    public void OnClosed()
    {
        IsOpenedByApplication = false;
        IsOpenedForNextCommand = false;
    }

    /// <summary>Updates <see cref="IsOpenedByApplication"/> after the connection has opened.</summary>
    public void OnOpened(DbConnection connection)
    {
        var wasExpected = ExpectedWithoutContext.Remove(connection);
        IsOpenedByApplication = !IsOpeningForEFOperation && !wasExpected;
        IsOpenedForNextCommand = IsOpeningThroughEF && (_expectsOpenByEF || _runningOperationCount > 0);
    }

    public ConcurrencyDetectorCriticalSectionDisposer EnterCriticalSection()
    {
        // Return a disposer for this instance instead of the inner detector's, so that the exit is also counted.
        _ = detector.EnterCriticalSection();
        _runningOperationCount++;
        return new(this);
    }

    public void ExitCriticalSection()
    {
        _runningOperationCount--;
        detector.ExitCriticalSection();
    }
}
