using System.Reflection;

namespace RedisLocking.Core.Requests.SetUp;

/// <summary>
/// Finds application code that reads the lock attributes in order to enforce them itself. Such code might not be declared with
/// <see cref="ReadsLockAttributesAttribute"/>, so this class can also inspect assembly metadata.
/// </summary>
internal static class ApplicationReaders
{
    /// <summary>Determines whether an assembly declares with <see cref="ReadsLockAttributesAttribute"/> that it reads the attributes.</summary>
    /// <remarks>Assemblies that don't reference that attribute type are skipped, because loading their attributes might fail.</remarks>
    public static bool AreDeclared(AttributePlaces place) =>
        GetApplicationAssemblies()
            .Where(assembly => AssemblyUses.Get(assembly)?.References(nameof(ReadsLockAttributesAttribute)) ?? true)
            .SelectMany(assembly => assembly.GetCustomAttributes<ReadsLockAttributesAttribute>())
            .Any(declaration => declaration.Places.HasFlag(place));

    /// <summary>
    /// Returns the name of an assembly whose metadata suggests that it reads the attribute (see <see cref="AssemblyUses.Reads"/>), or null if there's none.
    /// </summary>
    public static string? FindAssemblyName(AttributePlaces place, string attribute)
    {
        var reader = GetApplicationAssemblies().FirstOrDefault(assembly => AssemblyUses.Get(assembly) is { } uses && Reads(uses, place, attribute));
        return reader?.GetName().Name;
    }

    private static bool Reads(AssemblyUses uses, AttributePlaces place, string attribute)
    {
        if (uses.Reads($"{attribute}Attribute"))
            return true;

        // An application's MediatR behavior can also wrap a built-in locking behavior.
        var isLockedRequest = place == AttributePlaces.MediatRRequests && attribute == UnenforcedAttributeUsage.Locked;
        return isLockedRequest && (uses.Reads("ILockedRequest") || uses.References("LockingBehavior`2") || uses.References("LockingStreamBehavior`2"));
    }

    private static IEnumerable<Assembly> GetApplicationAssemblies() =>
        AppDomain.CurrentDomain.GetAssemblies().Where(static assembly => !assembly.IsDynamic && !IsLibraryAssembly(assembly));

    private static bool IsLibraryAssembly(Assembly assembly) =>
        assembly.GetName().Name is "RedisLocking" or "RedisLocking.Core" or "RedisLocking.InMemory" or "RedisLocking.AspNetCore" or "RedisLocking.MediatR";
}
