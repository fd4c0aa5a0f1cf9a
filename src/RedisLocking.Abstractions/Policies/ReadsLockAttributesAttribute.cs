namespace RedisLocking;

/// <summary>
/// Declares that application code enforces <c>[Locked]</c> and <c>[Idempotent]</c> on the specified kinds of code:
/// <c>[assembly: ReadsLockAttributes(AttributePlaces.Messages)]</c>. RedisLocking then doesn't report these attributes as having no effect.
/// </summary>
/// <param name="places">The kinds of code. Include only those that the application handles, because a missing registration isn't reported for them.</param>
/// <remarks>Apply it in the project that uses the attributes, so that the analyzers see it. At run time, it applies to the whole process.</remarks>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
public sealed class ReadsLockAttributesAttribute(AttributePlaces places) : Attribute
{
    /// <summary>Gets the kinds of code on which the application enforces the attributes.</summary>
    public AttributePlaces Places { get; } = places;
}
