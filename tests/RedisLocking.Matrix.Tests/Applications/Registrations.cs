using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Matrix.Tests.Applications;

/// <summary>Compares the service collection before and after RedisLocking is added.</summary>
internal static class Registrations
{
    // The framework services that RedisLocking may register. The documentation warns that a later TryAdd call for one of these types has no effect.
    private static readonly string[] DocumentedServices =
    [
        "IActionDescriptorProvider", "IApiDescriptionProvider", "IDeveloperPageExceptionFilter", "IExceptionHandler", "IHostedService",
        "IHttpContextAccessor", "IStartupFilter", "MatcherPolicy",
    ];

    /// <summary>Finds application registrations that were removed or reordered, and undocumented registrations for types of other libraries.</summary>
    public static IEnumerable<string> FindChanges(List<ServiceDescriptor> before, IServiceCollection after)
    {
        var existing = before.ToHashSet();
        if (!after.Where(existing.Contains).SequenceEqual(before))
            yield return "a registration of the application was removed or moved";

        var addedTypes = after.Where(service => !existing.Contains(service)).Select(service => service.ServiceType).Distinct();
        foreach (var type in addedTypes)
        {
            var isExpected = IsLibraryType(type) || IsOptionsInfrastructure(type) || DocumentedServices.Contains(type.Name);
            if (!isExpected)
                yield return $"{type} was registered";
        }
    }

    private static bool IsLibraryType(Type type) =>
        type.Assembly.FullName!.StartsWith("RedisLocking", StringComparison.Ordinal) || type.GenericTypeArguments.Any(IsLibraryType);

    // ValidateOnStart and AddMetrics register these types, as they do for any other library.
    private static bool IsOptionsInfrastructure(Type type) => type.Namespace is "Microsoft.Extensions.Options";
}
