namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Represents the route of an endpoint, if the source code determines it.</summary>
/// <param name="Text">The route, formatted for a message.</param>
/// <param name="Parameters">The names of the route parameters.</param>
internal sealed record EndpointRoute(string Text, IReadOnlyCollection<string> Parameters);
