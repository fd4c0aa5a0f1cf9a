using System.Reflection;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>
/// Finds code of the application that reads the attributes. Such code was possible before it could be declared, so it is also recognized
/// without a declaration. A correct set-up without such code never comes here.
/// </summary>
internal static class ApplicationReaders
{
    public static bool AreDeclared(AttributePlaces place) =>
        Assemblies()
            .Where(assembly => AssemblyUses.Of(assembly)?.Names(nameof(ReadsLockAttributesAttribute)) ?? true) // Attributes of others may not load.
            .SelectMany(assembly => assembly.GetCustomAttributes<ReadsLockAttributesAttribute>())
            .Any(declaration => declaration.Places.HasFlag(place));

    /// <summary>Returns the name of an assembly that seems to read the attribute, or null.</summary>
    public static string? Find(AttributePlaces place, string attribute) =>
        Assemblies().FirstOrDefault(assembly => AssemblyUses.Of(assembly) is { } uses && Reads(uses, place, attribute))?.GetName().Name;

    // A behavior of the application can also wrap one of ours.
    private static bool Reads(AssemblyUses uses, AttributePlaces place, string attribute) =>
        uses.Reads($"{attribute}Attribute")
        || ((place, attribute) is (AttributePlaces.MediatRRequests, AttributeWithoutReader.Locked)
            && (uses.Reads("ILockedRequest") || uses.Names("LockingBehavior`2") || uses.Names("LockingStreamBehavior`2")));

    private static IEnumerable<Assembly> Assemblies() =>
        AppDomain.CurrentDomain.GetAssemblies().Where(static assembly =>
            !assembly.IsDynamic && assembly.GetName().Name is not ("RedisLocking" or "RedisLocking.Core" or "RedisLocking.InMemory" or "RedisLocking.AspNetCore" or "RedisLocking.MediatR"));
}
