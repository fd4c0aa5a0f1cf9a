using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>Represents an attribute that no part of RedisLocking enforces. That's an error, unless application code reads the attribute.</summary>
/// <param name="Place">The kind of code that has the attribute.</param>
/// <param name="Name"><see cref="Locked"/>, <see cref="Idempotent"/> or <see cref="Fenced"/>.</param>
/// <param name="Problem">The error message, which identifies the code that has the attribute and how to fix it.</param>
internal sealed record AttributeWithoutReader(AttributePlaces Place, string Name, string Problem)
{
    public const string Locked = "Locked";
    public const string Idempotent = "Idempotent";
    public const string Fenced = "Fenced";

    public const string EndpointRemedy = "Call builder.AddRedisLocks(). With another provider registration, call builder.Services.AddEndpointLocking().";
    public const string RequestRemedy = "Call builder.AddRedisLocks(). With another provider registration, call builder.Services.AddMediatRLocking().";

    public static AttributeWithoutReader ForEndpoint(string name, object? endpoint, string remedy = EndpointRemedy) =>
        new(AttributePlaces.Endpoints, name, $"The endpoint '{endpoint}' is [{name}], but nothing is registered that reads the attribute. {remedy}");

    public static AttributeWithoutReader ForRequest(Type request, string remedy = RequestRemedy) => new(
        AttributePlaces.MediatRRequests, GetAttributeName(request),
        $"The request {request.FullName} is [{GetAttributeName(request)}], but the pipeline of MediatR takes no locks. {remedy}");

    /// <summary>Gets the name of the attribute to report for a type that requires a lock.</summary>
    public static string GetAttributeName(Type type) => type.IsFenced() ? Fenced : Locked;

    /// <summary>Throws unless the application reads each of the attributes.</summary>
    /// <exception cref="InvalidOperationException">At least one attribute has no effect. The message lists all of them.</exception>
    public static void ThrowIfUnhandled(IServiceProvider services, params IEnumerable<AttributeWithoutReader> attributes)
    {
        var errors = attributes
            .Distinct()
            .Select(attribute => attribute.FindError(services))
            .OfType<string>()
            .ToList();
        if (errors.Count > 0)
            throw new InvalidOperationException(string.Join(Environment.NewLine, errors));
    }

    /// <summary>Returns the error message, or null if the application reads the attribute. If it only appears to read it, a warning is logged.</summary>
    public string? FindError(IServiceProvider services)
    {
        // Application code that acquires the locks doesn't begin fenced transactions, so [Fenced] is always an error.
        if (Name == Fenced)
            return Problem;
        if (ApplicationReaders.AreDeclared(Place))
            return null;

        var error = $"{Problem} If your own code reads the attribute, declare that: [assembly: ReadsLockAttributes(AttributePlaces.{Place})].";

        // AddRedisLocks requires the declaration. The older registration methods also accept code that appears to read the attribute.
        if (RecommendedSetUp.IsRegistered(services))
            return error;

        var readerAssembly = ApplicationReaders.FindAssemblyName(Place, Name);
        if (readerAssembly is null)
            return error;

        services.GetService<ILoggerFactory>()?.CreateLogger(SetUpLog.Category).AttributeMayHaveNoEffect(readerAssembly, error);
        return null;
    }
}
