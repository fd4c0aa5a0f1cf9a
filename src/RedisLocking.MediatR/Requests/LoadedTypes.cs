using System.Reflection;

namespace RedisLocking.Requests;

/// <summary>Lists the types in the loaded assemblies that might be locked requests or their handlers.</summary>
internal static class LoadedTypes
{
    /// <summary>Returns the types in all loaded assemblies that reference a package with locking attributes.</summary>
    public static IEnumerable<Type> GetLockCandidates() =>
        GetTypesOfReferencingAssemblies("RedisLocking.Abstractions", "RedisLocking.AspNetCore", "RedisLocking.EntityFrameworkCore");

    /// <summary>Returns the types in all loaded assemblies that can declare a handler.</summary>
    public static IEnumerable<Type> GetHandlerCandidates() => GetTypesOfReferencingAssemblies("MediatR");

    private static IEnumerable<Type> GetTypesOfReferencingAssemblies(params string[] names) =>
        AppDomain.CurrentDomain.GetAssemblies()
            .Where(assembly => !assembly.IsDynamic && assembly.GetReferencedAssemblies().Any(reference => names.Contains(reference.Name)))
            .SelectMany(GetLoadableTypes);

    private static IEnumerable<Type> GetLoadableTypes(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException exception)
        {
            // An optional dependency of an assembly may be missing. The types that did load are still checked.
            return exception.Types.OfType<Type>();
        }
    }
}
