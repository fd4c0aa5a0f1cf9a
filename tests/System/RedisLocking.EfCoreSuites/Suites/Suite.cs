using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EfCoreSuites.Suites;

/// <summary>Describes one configuration of an abstract test class of EF Core, or of a fixture that only provides a model and its data.</summary>
/// <param name="Name">The name on the command line and in the report.</param>
/// <param name="TestBase">The abstract test class, or null if only generated cases use the fixture.</param>
/// <param name="FixtureBase">The abstract fixture class, or null for the one that the test class requires.</param>
internal sealed record Suite(string Name, Type? TestBase, Type? FixtureBase = null)
{
    /// <summary>Gets the number of test cases that run by default.</summary>
    public int SampleSize { get; init; } = 50;

    /// <summary>Gets whether cases are generated for the fixture's model.</summary>
    public bool HasGeneratedCases { get; init; }

    /// <summary>Gets whether the tests must cause a reload. This detects a harness whose locks no longer make any entity stale.</summary>
    public bool MustReload { get; init; }

    /// <summary>Gets the Boolean properties of the test class and the fixture that return true. Other abstract properties return their default.</summary>
    public string[] TrueProperties { get; init; } = [];

    /// <summary>Gets the virtual Boolean properties that return false.</summary>
    public string[] FalseProperties { get; init; } = [];

    /// <summary>Gets the name of the nested class through which the tests of <c>Find</c> call it.</summary>
    public string? FinderName { get; init; }

    /// <summary>Gets the context type, if the fixture's own type is abstract.</summary>
    public Type? ContextType { get; init; }

    public ChangeTrackingStrategy? ChangeTracking { get; init; }

    public bool UsesLazyLoadingProxies { get; init; }

    public bool UsesChangeTrackingProxies { get; init; }

    /// <summary>Gets whether the tests expect the database to generate column values.</summary>
    public bool NeedsColumnDefaults { get; init; }

    /// <summary>Gets whether the tests read uncommitted rows, for which SQLite needs a shared cache.</summary>
    public bool NeedsSharedCache { get; init; }

    /// <summary>Gets the configuration of the warnings that the suite causes on SQLite. The fixtures treat all others as errors.</summary>
    public Action<WarningsConfigurationBuilder>? ConfigureWarnings { get; init; }
}
