using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>Maps attribute types to <see cref="AttributeKind"/> values.</summary>
internal static class AttributeKinds
{
    public static readonly string[] Names = ["Locked", "LockedAttribute", "Idempotent", "IdempotentAttribute", "Fenced", "FencedAttribute"];

    public static AttributeKind? Find(INamedTypeSymbol? type)
    {
        if (type is null)
            return null;
        if (type.Is("RedisLocking.LockedAttribute"))
            return AttributeKind.Locked;
        if (type.Is("RedisLocking.IdempotentAttribute"))
            return AttributeKind.Idempotent;
        // Both [Fenced] and [Fenced<TContext>] implement this interface.
        return type.Is("RedisLocking.IFencedWork") ? AttributeKind.Fenced : null;
    }
}
