namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Describes a program that loads a graph, goes through a scenario, acquires a lock, gets the graph again, changes it and saves.</summary>
/// <param name="Name">The name of the case, which is unique in its suite.</param>
/// <param name="Shape">The graph.</param>
/// <param name="Scenario">What happens before the lock.</param>
internal sealed record GeneratedCase(string Name, GraphShape Shape, Scenario Scenario)
{
    /// <summary>Gets the keys of all seeded rows of the root type.</summary>
    public required List<object?[]> SeededKeys { get; init; }

    /// <summary>Gets the key of the only root, or null to load all rows of the root type.</summary>
    public required object?[]? RootKey { get; init; }

    /// <summary>Gets whether the program gets the roots with <c>Find</c> under the lock, instead of repeating its query.</summary>
    public required bool UsesFind { get; init; }

    public required bool IsAsync { get; init; }

    /// <summary>Gets the seed of the program's changes.</summary>
    public required int Seed { get; init; }

    public bool HasOtherWriter => Scenario is Scenario.OtherWriter or Scenario.SavedChangeAndOtherWriter or Scenario.UnsavedColumnAndOtherWriter;

    public override string ToString()
    {
        var roots = RootKey is null ? "all rows" : $"key {ValueText.Format(RootKey)}";
        return $"{Name} ({Scenario}, {(UsesFind ? "Find" : "query")} of {roots}, {Shape})";
    }
}
