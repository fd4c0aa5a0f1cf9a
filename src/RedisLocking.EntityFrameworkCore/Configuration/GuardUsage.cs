using System.Reflection;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.EntityFrameworkCore.Configuration;

/// <summary>Determines from assembly metadata whether the application might use <c>[Fenced]</c> or <c>GuardAsync</c>.</summary>
/// <remarks>
/// Both features reload the entities that were loaded before the lock was acquired, which requires a snapshot of each entity from the time it was loaded.
/// If the application uses neither feature, the library avoids the cost of those snapshots.
/// </remarks>
internal sealed class GuardUsage
{
    private static readonly string?[] Libraries = [typeof(GuardUsage).Assembly.GetName().Name, typeof(IFencedWork).Assembly.GetName().Name];
    private static readonly Lazy<GuardUsage> Shared = new(WatchProcess);

    private volatile bool _isPossible;

    /// <summary>Gets the instance that inspects every assembly of the process, including those that are loaded later.</summary>
    public static GuardUsage InProcess => Shared.Value;

    /// <summary>Gets a value indicating whether any inspected assembly might use <c>[Fenced]</c> or <c>GuardAsync</c>.</summary>
    public bool IsPossible => _isPossible;

    /// <summary>Sets <see cref="IsPossible"/> if the assembly might use <c>[Fenced]</c> or <c>GuardAsync</c>.</summary>
    public void Inspect(Assembly assembly)
    {
        // The core library refers to the non-generic attribute only to resolve it.
        if (_isPossible || assembly.IsDynamic || assembly == typeof(AssemblyUses).Assembly)
            return;

        var referencesLibrary = Array.Exists(assembly.GetReferencedAssemblies(), reference => Libraries.Contains(reference.Name));
        if (!referencesLibrary)
            return;

        // Without metadata, assume that the assembly uses them.
        var uses = AssemblyUses.Get(assembly);
        if (uses is null || uses.References("FencedAttribute") || uses.References("FencedAttribute`1") || uses.References("DbContextGuardExtensions"))
            _isPossible = true;
    }

    private static GuardUsage WatchProcess()
    {
        var usage = new GuardUsage();

        // Subscribe first, so that an assembly that loads during the loop isn't missed.
        AppDomain.CurrentDomain.AssemblyLoad += (_, loaded) => usage.Inspect(loaded.LoadedAssembly);
        foreach (var assembly in AppDomain.CurrentDomain.GetAssemblies())
            usage.Inspect(assembly);
        return usage;
    }
}
