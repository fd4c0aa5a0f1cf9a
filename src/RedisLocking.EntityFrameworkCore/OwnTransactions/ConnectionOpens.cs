using System.Data.Common;
using System.Runtime.CompilerServices;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EntityFrameworkCore.OwnTransactions;

/// <summary>Tells who opens the connection of a context. The application does that for SQL that EF does not see, such as that of Dapper.</summary>
/// <remarks>EF opens the connection of a query before any interceptor sees that query. Only its check for concurrent use comes earlier.</remarks>
internal sealed class ConnectionOpens(IServiceProvider services, IDbContextOptions options) : IConcurrencyDetector
{
    private static readonly Type DetectorOfEF = FindDetectorOfEF();
    private static readonly ConditionalWeakTable<DbConnection, object?> ExpectedWithoutContext = [];

    private readonly IConcurrencyDetector _detector = (IConcurrencyDetector)ActivatorUtilities.CreateInstance(services, DetectorOfEF);
    private readonly bool _seesOperations = options.FindExtension<CoreOptionsExtension>()?.ThreadSafetyChecksEnabled ?? true;
    private int _operations;

    /// <summary>Whether the next open is for a transaction or a command that is no query or save.</summary>
    public bool IsExpected { get; set; }

    /// <summary>Whether EF is opening the connection, for itself or for <c>OpenConnection</c>.</summary>
    public bool IsThroughEF { get; set; }

    /// <summary>Whether the application has opened the connection, and it is still open.</summary>
    public bool IsOfApplication { get; set; }

    private bool IsForEF => IsThroughEF && (IsExpected || _operations > 0 || !_seesOperations);

    /// <summary>Marks the next open of a connection as EF Core's. A HiLo value generator creates its command without a reference to the context.</summary>
    public static void ExpectWithoutContext(DbConnection connection) => ExpectedWithoutContext.AddOrUpdate(connection, null);

    /// <summary>Call this when the connection has opened.</summary>
    public void OnOpened(DbConnection connection)
    {
        var wasExpected = ExpectedWithoutContext.Remove(connection);
        IsOfApplication = !IsForEF && !wasExpected;
    }

    public ConcurrencyDetectorCriticalSectionDisposer EnterCriticalSection()
    {
        _ = _detector.EnterCriticalSection();
        _operations++;
        return new(this);
    }

    public void ExitCriticalSection()
    {
        _operations--;
        _detector.ExitCriticalSection();
    }

    // Its class is internal.
    private static Type FindDetectorOfEF()
    {
        var core = new ServiceCollection();
        new EntityFrameworkServicesBuilder(core).TryAddCoreServices();
        return core.Single(service => service.ServiceType == typeof(IConcurrencyDetector)).ImplementationType!;
    }
}
