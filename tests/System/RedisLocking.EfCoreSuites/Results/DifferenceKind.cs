namespace RedisLocking.EfCoreSuites.Results;

/// <summary>Represents a kind of difference from plain EF Core that doesn't fail the run.</summary>
/// <param name="Name">The name in the summary.</param>
/// <param name="Reason">Why the difference isn't a fault.</param>
internal sealed record DifferenceKind(string Name, string Reason);
