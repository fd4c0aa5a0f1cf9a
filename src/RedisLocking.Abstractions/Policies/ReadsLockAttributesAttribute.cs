namespace RedisLocking;

/// <summary>
/// Declares that the application's own code gives <c>[Locked]</c> and <c>[Idempotent]</c> their effect in some places:
/// <c>[assembly: ReadsLockAttributes(AttributePlaces.Messages)]</c>. RedisLocking then neither warns of them nor refuses them
/// for lack of a reader.
/// </summary>
/// <param name="places">The places. Name no more than the code reads, because a forgotten registration is silent in them.</param>
/// <remarks>Put it in the project that has the attributes, so that the compiler sees it. At run time it counts for the whole process.</remarks>
[AttributeUsage(AttributeTargets.Assembly, AllowMultiple = true)]
public sealed class ReadsLockAttributesAttribute(AttributePlaces places) : Attribute
{
    /// <summary>The places that the application reads.</summary>
    public AttributePlaces Places { get; } = places;
}
