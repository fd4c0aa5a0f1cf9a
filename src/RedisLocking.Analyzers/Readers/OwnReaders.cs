using Microsoft.CodeAnalysis.CSharp.Syntax;
using RedisLocking.Analyzers.Places;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Readers;

/// <summary>Finds code of the application that reads the attributes, with or without a declaration. The checks at run time do the same.</summary>
internal sealed class OwnReaders(AnalyzedProject project, LockingTypes types)
{
    private readonly Lazy<AttributePlaces> _declared = new(() =>
        project.Libraries.Select(library => library.Assembly).Prepend(project.Assembly).SelectMany(types.PlacesDeclaredBy).Aggregate(AttributePlaces.None, (all, one) => all | one));

    // Code that takes the locks itself does not begin transactions. Only IMessageLocks does that for it.
    public bool MayRead(AttributeKind attribute, Place place) =>
        attribute is AttributeKind.Fenced ? place.Kinds.HasFlag(AttributePlaces.Messages) && (_declared.Value.HasFlag(AttributePlaces.Messages) || UsesMessageLocks())
        : (_declared.Value & place.Kinds) != AttributePlaces.None
        || LooksFor($"{attribute}Attribute")
        || (attribute is AttributeKind.Locked && MayLock(place))
        || project.Libraries.Any(library => library.Names("ILockProvider", "IDistributedLock")); // Its code is not visible, and a reader needs these types.

    private bool MayLock(Place place) =>
        (place == Place.Request && (LooksFor("ILockedRequest") || project.Names.Has("LockingBehavior", "LockingStreamBehavior")))
        || (place.Kinds.HasFlag(AttributePlaces.Messages) && UsesMessageLocks());

    private bool UsesMessageLocks() => project.Names.Has("IMessageLocks") || project.Libraries.Any(library => library.Names("IMessageLocks"));

    // As in GetMetadata<T>(), typeof(T) or 'is T'.
    private bool LooksFor(string type) =>
        project.Names.Find(type).Any(name =>
            SourceNames.Qualified(name).Parent is not (AttributeSyntax or ObjectCreationExpressionSyntax or BaseTypeSyntax or ExplicitInterfaceSpecifierSyntax));
}
