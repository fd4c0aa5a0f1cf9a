using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using RedisLocking.Core.Attributes.Messages;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>An attribute that no part of RedisLocking reads. It is refused, unless the application reads it with its own code.</summary>
/// <param name="Place">Where it stands.</param>
/// <param name="Name"><see cref="Locked"/>, <see cref="Idempotent"/> or <see cref="Fenced"/>.</param>
/// <param name="Problem">Whole sentences that name the attribute's owner and the remedy.</param>
internal sealed record AttributeWithoutReader(AttributePlaces Place, string Name, string Problem)
{
    public const string Locked = "Locked";
    public const string Idempotent = "Idempotent";
    public const string Fenced = "Fenced";

    public const string AddEndpoints = "Call builder.AddRedisLocks(). With another provider registration, call builder.Services.AddEndpointLocking().";
    public const string AddRequests = "Call builder.AddRedisLocks(). With another provider registration, call builder.Services.AddMediatRLocking().";

    public static AttributeWithoutReader OnEndpoint(string name, object? endpoint, string remedy = AddEndpoints) =>
        new(AttributePlaces.Endpoints, name, $"The endpoint '{endpoint}' is [{name}], but nothing is registered that reads the attribute. {remedy}");

    public static AttributeWithoutReader OnRequest(Type request, string remedy = AddRequests) => new(
        AttributePlaces.MediatRRequests, NameOn(request),
        $"The request {request.FullName} is [{NameOn(request)}], but the pipeline of MediatR takes no locks. {remedy}");

    /// <summary>The attribute to report for a type that asks for a lock.</summary>
    public static string NameOn(Type type) => type.IsFenced() ? Fenced : Locked;

    /// <exception cref="InvalidOperationException">Some are refused. The message names each of them.</exception>
    public static void Refuse(IServiceProvider services, params IEnumerable<AttributeWithoutReader> attributes)
    {
        if (attributes.Distinct().Select(attribute => attribute.FindRefusal(services)).OfType<string>().ToList() is { Count: > 0 } refusals)
            throw new InvalidOperationException(string.Join(Environment.NewLine, refusals));
    }

    /// <summary>Returns the text of the refusal, or null if the application reads the attribute. If it only seems to, a warning is logged.</summary>
    public string? FindRefusal(IServiceProvider services)
    {
        // Code that takes the locks itself does not begin transactions.
        if (Name == Fenced)
            return Problem;
        if (ApplicationReaders.AreDeclared(Place))
            return null;

        var refusal = $"{Problem} If your own code reads the attribute, declare that: [assembly: ReadsLockAttributes(AttributePlaces.{Place})].";
        if (RecommendedSetUp.IsIn(services) || ApplicationReaders.Find(Place, Name) is not { } reader)
            return refusal;

        services.GetService<ILoggerFactory>()?.CreateLogger(SetUpLog.Category).LeftToApplication(reader, refusal);
        return null;
    }
}
