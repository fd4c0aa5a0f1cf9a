using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Places;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>
/// Detects custom readers: application code that reads <c>[Locked]</c>, <c>[Idempotent]</c> or <c>[Fenced]</c> and enforces the attribute itself,
/// whether or not the application declares this with <c>[ReadsLockAttributes]</c>. At run time, only that declaration is accepted.
/// </summary>
internal sealed class CustomReaders(AnalyzedProject project, LockingTypes types)
{
    private readonly Lazy<AttributePlaces> _declaredPlaces = new(() =>
        project.Libraries
            .Select(library => library.Assembly)
            .Prepend(project.Assembly)
            .SelectMany(types.GetDeclaredPlaces)
            .Aggregate(AttributePlaces.None, (combined, places) => combined | places));

    public bool MightRead(AttributeKind attribute, Place place)
    {
        // Application code can enforce [Fenced] only through IMessageLocks, because acquiring the locks directly doesn't start a fenced transaction.
        if (attribute is AttributeKind.Fenced)
            return place.Kinds.HasFlag(AttributePlaces.Messages) && (_declaredPlaces.Value.HasFlag(AttributePlaces.Messages) || UsesMessageLocks());

        var isDeclared = (_declaredPlaces.Value & place.Kinds) != AttributePlaces.None;
        if (isDeclared || InspectsType($"{attribute}Attribute"))
            return true;
        if (attribute is AttributeKind.Locked && MightHaveLockingPipeline(place))
            return true;

        // The method bodies of a referenced library aren't analyzed. Enforcing the attributes requires one of these types, so assume that a library
        // that uses one of them might do so.
        return project.Libraries.Any(library => library.UsesAny("ILockProvider", "IDistributedLock"));
    }

    private bool MightHaveLockingPipeline(Place place)
    {
        var hasCustomBehavior = place == Place.Request
            && (InspectsType("ILockedRequest") || project.Names.ContainsAny("LockingBehavior", "LockingStreamBehavior"));
        return hasCustomBehavior || (place.Kinds.HasFlag(AttributePlaces.Messages) && UsesMessageLocks());
    }

    private bool UsesMessageLocks() => project.Names.ContainsAny("IMessageLocks") || project.Libraries.Any(library => library.UsesAny("IMessageLocks"));

    // Matches uses that inspect the type, such as GetMetadata<T>(), typeof(T) or 'is T'.
    private bool InspectsType(string type) =>
        project.Names.Find(type).Any(name =>
            SourceNames.GetQualified(name).Parent
                is not (AttributeSyntax or ObjectCreationExpressionSyntax or BaseTypeSyntax or ExplicitInterfaceSpecifierSyntax));
}
