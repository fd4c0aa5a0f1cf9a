using RedisLocking.Analyzers.Places;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>Determines whether an application lacks the registration call that an attribute requires.</summary>
internal sealed class Registrations(AnalyzedProject project)
{
    private const string EndpointExtensionsType = "LockingServiceCollectionExtensions";
    private const string IdempotencyExtensionsType = "IdempotencyServiceCollectionExtensions";
    private const string HostBuilderExtensionsType = "RedisLocksHostBuilderExtensions";
    private const string ServiceCollectionExtensionsType = "RedisLocksServiceCollectionExtensions";
    private const string MediatRExtensionsType = "MediatRLockingExtensions";

    /// <summary>Returns advice with the call to add, or null if the call exists or might be in another project.</summary>
    /// <param name="attribute">The attribute.</param>
    /// <param name="place">The kind of declaration that has the attribute: an endpoint or a MediatR request.</param>
    public string? FindAdviceIfMissing(AttributeKind attribute, Place place)
    {
        if (!project.IsExecutable)
            return null;

        var isRequest = place == Place.Request;
        var package = isRequest ? "RedisLocking.MediatR" : "RedisLocking.AspNetCore";
        var advice = isRequest ? FindRequestAdvice() : FindEndpointAdvice(attribute);
        if (advice is null)
            return null;

        advice = PreferAddRedisLocks(advice, package);

        // A referenced library or a test host might make the registration.
        var mightBeRegisteredElsewhere = advice is not null && (project.Libraries.Count > 0 || project.HasTests);
        return mightBeRegisteredElsewhere ? null : advice;
    }

    // Adjusts the advice for AddRedisLocks, which registers the features of all referenced packages. Returns null if the application already calls
    // it and references the package. Returns the original advice if the application registers its lock provider in another way, or doesn't
    // reference the package that defines AddRedisLocks.
    private string? PreferAddRedisLocks(string originalAdvice, string package)
    {
        var hasPackage = project.References(package);
        if (HasCallTo(HostBuilderExtensionsType, "AddRedisLocks") || HasCallTo(ServiceCollectionExtensionsType, "AddRedisLocks"))
            return hasPackage ? null : $"add the package {package}";

        var shouldCallAddRedisLocks = project.References("RedisLocking") && !project.Names.ContainsAny("AddRedisLocking", "AddInMemoryLocking");
        if (!shouldCallAddRedisLocks)
            return originalAdvice;

        return hasPackage ? "call builder.AddRedisLocks()" : $"call builder.AddRedisLocks(), and add the package {package}";
    }

    private string? FindEndpointAdvice(AttributeKind attribute)
    {
        var isRegistered = HasCallTo(EndpointExtensionsType, "AddEndpointLocking")
            || HasCallTo(IdempotencyExtensionsType, "AddIdempotency")
            || (attribute is not AttributeKind.Idempotent && HasCallTo(EndpointExtensionsType, "AddLocking"));
        if (isRegistered)
            return null;

        var hasWebHost = project.Names.ContainsAny("WebApplication", "WebHost", "WebHostBuilder", "ConfigureWebHost", "ConfigureWebHostDefaults");
        return hasWebHost ? FormatAdvice("AddEndpointLocking", "RedisLocking.AspNetCore") : null;
    }

    private string? FindRequestAdvice()
    {
        if (HasCallTo(MediatRExtensionsType, "AddMediatRLocking", "AddLocking") || !project.Names.ContainsAny("AddMediatR"))
            return null;

        var advice = FormatAdvice("AddMediatRLocking", "RedisLocking.MediatR");
        return HasCallTo(EndpointExtensionsType, "AddLocking") ? $"{advice}, because AddLocking() outside of AddMediatR(…) is only for endpoints" : advice;
    }

    private string FormatAdvice(string method, string package) =>
        project.References(package) ? $"call builder.Services.{method}()" : $"call builder.Services.{method}() from the package {package}";

    // The containing type is checked because other types have methods with these names. A call that doesn't compile yet is treated as a match.
    private bool HasCallTo(string type, params string[] methods) =>
        project.Names.Find(methods)
            .Select(project.Names.Bind)
            .Any(symbols => symbols.Count == 0 || symbols.Any(method => method.ContainingType?.Name == type));
}
