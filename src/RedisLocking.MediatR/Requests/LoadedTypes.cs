using System.Reflection;

namespace RedisLocking.Requests;

internal static class LoadedTypes
{
    /// <summary>The types of all loaded assemblies that know the attributes.</summary>
    public static IEnumerable<Type> ThatMayLock() => AppDomain.CurrentDomain.GetAssemblies().Where(MayLock).SelectMany(Types);

    private static bool MayLock(Assembly assembly) =>
        !assembly.IsDynamic && assembly.GetReferencedAssemblies().Any(reference => reference.Name is "RedisLocking.Abstractions" or "RedisLocking.AspNetCore" or "RedisLocking.EntityFrameworkCore");

    private static IEnumerable<Type> Types(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException some)
        {
            // An optional dependency of an assembly may be missing. The types that did load are still checked.
            return some.Types.OfType<Type>();
        }
    }
}
