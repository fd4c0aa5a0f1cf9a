using RedisLocking.Analyzers.Places;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>Finds out whether an application lacks the call that gives an attribute its effect.</summary>
internal sealed class Registrations(AnalyzedProject project)
{
    private const string Endpoints = "LockingServiceCollectionExtensions";
    private const string Idempotency = "IdempotencyServiceCollectionExtensions";
    private const string Recommended = "RedisLocksHostBuilderExtensions";
    private const string MediatR = "MediatRLockingExtensions";

    /// <summary>Returns the advice with the line to add. Returns null if the call exists, or if it may be in another project.</summary>
    /// <param name="attribute">The attribute.</param>
    /// <param name="place">An endpoint or a request.</param>
    public string? FindMissing(AttributeKind attribute, Place place)
    {
        if (!project.IsExecutable)
            return null;

        var (advice, package) = place == Place.Request ? (ForRequests(), "RedisLocking.MediatR") : (ForEndpoints(attribute), "RedisLocking.AspNetCore");
        if (advice is not null && Calls(Recommended, "AddRedisLocks"))
            advice = project.References(package) ? null : $"add the package {package}";
        else if (advice is not null && project.References("RedisLocking") && !project.Names.Has("AddRedisLocking", "AddInMemoryLocking"))
            advice = $"call builder.AddRedisLocks(){(project.References(package) ? "" : $", and add the package {package}")}";
        return advice is null || project.Libraries.Count > 0 || project.HasTests ? null : advice;
    }

    private string? ForEndpoints(AttributeKind attribute) =>
        Calls(Endpoints, "AddEndpointLocking") || Calls(Idempotency, "AddIdempotency") || (attribute is not AttributeKind.Idempotent && Calls(Endpoints, "AddLocking"))
        || !project.Names.Has("WebApplication", "WebHost", "WebHostBuilder", "ConfigureWebHost", "ConfigureWebHostDefaults")
            ? null
            : Advise("AddEndpointLocking", "RedisLocking.AspNetCore");

    private string? ForRequests()
    {
        if (Calls(MediatR, "AddMediatRLocking", "AddLocking") || !project.Names.Has("AddMediatR"))
            return null;

        var advice = Advise("AddMediatRLocking", "RedisLocking.MediatR");
        return Calls(Endpoints, "AddLocking") ? $"{advice}, because AddLocking() outside of AddMediatR(…) is only for endpoints" : advice;
    }

    private string Advise(string method, string package) => $"call builder.Services.{method}(){(project.References(package) ? "" : $" of the package {package}")}";

    // Other types have methods with these names. A call that does not compile yet counts.
    private bool Calls(string type, params string[] methods) =>
        project.Names.Find(methods).Select(project.Names.Bind).Any(meanings => meanings.Count == 0 || meanings.Any(method => method.ContainingType?.Name == type));
}
