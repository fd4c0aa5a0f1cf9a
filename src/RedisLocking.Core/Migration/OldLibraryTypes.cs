namespace RedisLocking.Core.Migration;

/// <summary>Identifies the services of an old library and of the adapter that replaces it.</summary>
/// <param name="Name">The name of the library, for log messages.</param>
/// <param name="Namespace">The namespace of the library's Redis implementation.</param>
/// <param name="Adapter">The class of the adapter.</param>
/// <param name="Interfaces">The library's interfaces for which the adapter is registered.</param>
internal sealed record OldLibraryTypes(string Name, string Namespace, Type Adapter, IReadOnlyList<Type> Interfaces)
{
    /// <summary>Determines whether the type is the library's own Redis provider or factory.</summary>
    public bool IsOriginal(Type? type) => type?.Namespace == Namespace && Interfaces.Any(contract => contract.IsAssignableFrom(type));
}
