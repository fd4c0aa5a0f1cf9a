namespace RedisLocking.Analyzers.Projects;

/// <summary>Describes what the method bodies of a referenced library use.</summary>
/// <param name="Dependencies">The names of the assemblies that the library references.</param>
/// <param name="Uses">Determines whether the library uses a type or a member of another assembly that has the specified simple name.</param>
/// <param name="MediatRMethods">The methods that call <c>AddMediatR</c> directly.</param>
/// <param name="LockedEndpointMethods">The methods that create a delegate for a function with <c>[Locked]</c>, as a call to <c>MapPost</c> does.</param>
internal sealed record LibraryCode(
    IReadOnlyList<string> Dependencies, Func<string, bool> Uses, HashSet<MethodName> MediatRMethods, HashSet<MethodName> LockedEndpointMethods);
