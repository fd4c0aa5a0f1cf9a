using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>
/// Tracks whether EF Core or the application opens the connection of a context. The application does so to send SQL without EF Core, for example with Dapper.
/// </summary>
/// <remarks>
/// EF Core opens the connection for a query before it calls any command interceptor. Only its concurrency detector is called earlier, so this class wraps
/// that detector.
/// </remarks>
internal sealed class ConnectionOpenTracker(IServiceProvider services, IDbContextOptions options) : IConcurrencyDetector
{
    private static readonly Type DefaultDetectorType = FindDefaultDetectorType();
    private static readonly ConditionalWeakTable<DbConnection, object?> ExpectedWithoutContext = [];

    private readonly IConcurrencyDetector _detector = (IConcurrencyDetector)ActivatorUtilities.CreateInstance(services, DefaultDetectorType);
    private readonly bool _detectsOperations = options.FindExtension<CoreOptionsExtension>()?.ThreadSafetyChecksEnabled ?? true;
    private int _runningOperationCount;

    /// <summary>Gets or sets whether EF Core is about to open the connection for a transaction, or for a command that isn't a query or a save.</summary>
    public bool ExpectsOpenByEF { get; set; }

    /// <summary>Gets or sets whether EF Core is opening the connection, for its own operation or for the application's <c>OpenConnection</c> call.</summary>
    public bool IsOpeningThroughEF { get; set; }

    /// <summary>Gets or sets whether the application has opened the connection, and it is still open.</summary>
    public bool IsOpenedByApplication { get; set; }

    // Without thread safety checks, EF Core doesn't report its operations, so every open through EF Core is assumed to be for one of them.
    private bool IsOpeningForEFOperation => IsOpeningThroughEF && (ExpectsOpenByEF || _runningOperationCount > 0 || !_detectsOperations);

    /// <summary>Marks the next open of a connection as EF Core's. A HiLo value generator creates its command without a reference to the context.</summary>
    public static void ExpectWithoutContext(DbConnection connection) => ExpectedWithoutContext.AddOrUpdate(connection, null);

    /// <summary>Updates <see cref="IsOpenedByApplication"/> after the connection has opened.</summary>
    public void OnOpened(DbConnection connection)
    {
        var wasExpected = ExpectedWithoutContext.Remove(connection);
        IsOpenedByApplication = !IsOpeningForEFOperation && !wasExpected;
    }

    public ConcurrencyDetectorCriticalSectionDisposer EnterCriticalSection()
    {
        // Return a disposer for this instance instead of the inner detector's, so that the exit is also counted.
        _ = _detector.EnterCriticalSection();
        _runningOperationCount++;
        return new(this);
    }

    public void ExitCriticalSection()
    {
        _runningOperationCount--;
        _detector.ExitCriticalSection();
    }

    // The implementation type of EF Core's detector is internal, so it's looked up in the default service registrations.
    private static Type FindDefaultDetectorType()
    {
        var core = new ServiceCollection();
        new EntityFrameworkServicesBuilder(core).TryAddCoreServices();
        return core.Single(service => service.ServiceType == typeof(IConcurrencyDetector)).ImplementationType!;
    }
}
