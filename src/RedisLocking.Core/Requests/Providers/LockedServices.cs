using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using RedisLocking.Core.Requests.SetUp;

namespace RedisLocking.Core.Requests.Providers;

/// <summary>Finds <c>[Locked]</c> on the classes and methods of registered services. It has no effect there, because their calls aren't intercepted.</summary>
internal static class LockedServices
{
    /// <summary>
    /// Finds the service classes and methods that have the attribute. A member is excluded if an endpoint has a <c>[Locked]</c> attribute with the same
    /// templates, because the member is then assumed to be that endpoint's handler.
    /// </summary>
    /// <param name="registrations">The services of the application.</param>
    /// <param name="endpointMetadata">The metadata of all endpoints, because a service method can be an endpoint handler.</param>
    public static IEnumerable<UnenforcedAttributeUsage> Find(IServiceCollection registrations, IEnumerable<(object Endpoint, object Item)> endpointMetadata) =>
        from member in FindMembers(registrations)
        where !endpointMetadata.Any(entry => member.HasTemplatesOf(entry.Item as LockedAttribute))
        select new UnenforcedAttributeUsage(AttributePlaces.Services, UnenforcedAttributeUsage.Locked, member.ErrorMessage);

    /// <summary>Finds all service classes and methods that have the attribute, including those that are endpoint handlers.</summary>
    public static IEnumerable<LockedServiceMember> FindMembers(IServiceCollection registrations) =>
        from type in registrations.SelectMany(GetTypes).OfType<Type>().Distinct()
        where AssemblyUses.Get(type.Assembly)?.References(nameof(LockedAttribute)) is true && !IsValidatedByAdapter(type)
        from member in GetMembers(type)
        let locked = member.GetCustomAttribute<LockedAttribute>()
        where locked is not null
        select new LockedServiceMember(type, member, locked);

    private static Type?[] GetTypes(ServiceDescriptor service) => service.IsKeyedService
        ? [service.ServiceType, service.KeyedImplementationType, service.KeyedImplementationInstance?.GetType()]
        : [service.ServiceType, service.ImplementationType, service.ImplementationInstance?.GetType()];

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A method that is trimmed is never called.")]
    private static MemberInfo[] GetMembers(Type type) => [type, .. type.GetMethods(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance)];

    // Controllers, pages, and MediatR requests and handlers are validated by their adapters.
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "An interface that is trimmed is never called.")]
    private static bool IsValidatedByAdapter(Type? type)
    {
        if (type is null)
            return false;

        var isMvcType = type.Namespace?.StartsWith("Microsoft.AspNetCore.Mvc", StringComparison.Ordinal) is true;
        return isMvcType
            || type.GetInterfaces().Any(static implemented => implemented.Namespace is "MediatR")
            || IsValidatedByAdapter(type.BaseType);
    }
}

/// <summary>A service class, or one of its methods, that has <c>[Locked]</c>.</summary>
internal sealed record LockedServiceMember(Type Service, MemberInfo Member, LockedAttribute Locked)
{
    public string ErrorMessage =>
        $"{DisplayName} is [Locked], but the attribute has no effect on a service. "
        + $"Move it to the endpoint or the request, or acquire the lock with {nameof(ILockProvider)}.";

    private string DisplayName => Member == Service ? Service.Name : $"{Service.Name}.{Member.Name}";

    public bool HasTemplatesOf(LockedAttribute? other) => other is not null && other.Templates.SequenceEqual(Locked.Templates, StringComparer.Ordinal);
}
