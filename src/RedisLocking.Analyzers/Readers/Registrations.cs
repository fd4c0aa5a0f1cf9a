using RedisLocking.Analyzers.Places;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>Determines whether an application lacks the registration call that an attribute requires.</summary>
internal sealed class Registrations(AnalyzedProject project)
{
    private const string EndpointExtensionsType = "LockingServiceCollectionExtensions";
    private const string IdempotencyExtensionsType = "IdempotencyServiceCollectionExtensions";
    private const string HostBuilderExtensionsType = "RedisLocksHostBuilderExtensions";
    private const string MediatRExtensionsType = "MediatRLockingExtensions";

    /// <summary>Returns advice with the call to add, or null if the call exists or might be in another project.</summary>
    /// <param name="attribute">The attribute.</param>
    /// <param name="place">An endpoint or a request.</param>
    public string? FindMissing(AttributeKind attribute, Place place)
    {
        if (!project.IsExecutable)
            return null;

        var isRequest = place == Place.Request;
        var package = isRequest ? "RedisLocking.MediatR" : "RedisLocking.AspNetCore";
        var advice = isRequest ? FindRequestAdvice() : FindEndpointAdvice(attribute);
        if (advice is null)
            return null;

        if (HasCallTo(HostBuilderExtensionsType, "AddRedisLocks"))
            advice = project.References(package) ? null : $"add the package {package}";
        else if (project.References("RedisLocking") && !project.Names.ContainsAny("AddRedisLocking", "AddInMemoryLocking"))
            advice = project.References(package) ? "call builder.AddRedisLocks()" : $"call builder.AddRedisLocks(), and add the package {package}";

        // A referenced library or a test host might make the registration.
        var mightBeRegisteredElsewhere = advice is not null && (project.Libraries.Count > 0 || project.HasTests);
        return mightBeRegisteredElsewhere ? null : advice;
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
        project.References(package) ? $"call builder.Services.{method}()" : $"call builder.Services.{method}() of the package {package}";

    // The containing type is checked because other types have methods with these names. A call that doesn't compile yet is treated as a match.
    private bool HasCallTo(string type, params string[] methods) =>
        project.Names.Find(methods)
            .Select(project.Names.Bind)
            .Any(symbols => symbols.Count == 0 || symbols.Any(method => method.ContainingType?.Name == type));
}
