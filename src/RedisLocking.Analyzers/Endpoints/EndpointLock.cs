using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Templates;

namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Represents the lock that applies to a minimal API endpoint.</summary>
/// <param name="Location">The location at which diagnostics about the lock are reported.</param>
/// <param name="Templates">The lock name templates that are known at compile time.</param>
/// <param name="AppliesToGet">Whether a GET or HEAD request might acquire the lock.</param>
internal sealed record EndpointLock(Location Location, IReadOnlyList<TemplateLiteral> Templates, bool AppliesToGet);
