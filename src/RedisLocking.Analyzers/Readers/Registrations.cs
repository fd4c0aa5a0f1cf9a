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
        var lacksOlderCall = isRequest ? LacksRequestRegistration() : LacksEndpointRegistration(attribute);
        if (!lacksOlderCall || FindAdvice(package) is not { } advice)
            return null;

        // A referenced library or a test host might make the registration.
        if (project.Libraries.Count > 0 || project.HasTests)
            return null;

        var hasMisplacedCall = isRequest && HasCallTo(EndpointExtensionsType, "AddLocking");
        return hasMisplacedCall ? $"{advice}, because AddLocking() outside of AddMediatR(…) is only for endpoints" : advice;
    }

    // AddRedisLocks registers the features of all referenced packages. Returns null if the application already calls it and references the package.
    private string? FindAdvice(string package)
    {
        var hasPackage = project.References(package);
        if (HasCallTo(HostBuilderExtensionsType, "AddRedisLocks") || HasCallTo(ServiceCollectionExtensionsType, "AddRedisLocks"))
            return hasPackage ? null : $"add the package {package}";

        var advice = "call builder.AddRedisLocks()";
        if (!project.References("RedisLocking"))
            advice += " from the package RedisLocking";
        if (project.Names.ContainsAny("AddRedisLocking", "AddInMemoryLocking"))
            advice += " before you register another lock provider";
        return hasPackage ? advice : $"{advice}, and add the package {package}";
    }

    private bool LacksEndpointRegistration(AttributeKind attribute)
    {
        var isRegistered = HasCallTo(EndpointExtensionsType, "AddEndpointLocking")
            || HasCallTo(IdempotencyExtensionsType, "AddIdempotency")
            || (attribute is not AttributeKind.Idempotent && HasCallTo(EndpointExtensionsType, "AddLocking"));
        return !isRegistered && project.Names.ContainsAny("WebApplication", "WebHost", "WebHostBuilder", "ConfigureWebHost", "ConfigureWebHostDefaults");
    }

    private bool LacksRequestRegistration() =>
        !HasCallTo(MediatRExtensionsType, "AddMediatRLocking", "AddLocking") && project.Names.ContainsAny("AddMediatR");

    // The containing type is checked because other types have methods with these names. A call that doesn't compile yet is treated as a match.
    private bool HasCallTo(string type, params string[] methods) =>
        project.Names.Find(methods)
            .Select(project.Names.Bind)
            .Any(symbols => symbols.Count == 0 || symbols.Any(method => method.ContainingType?.Name == type));
}
