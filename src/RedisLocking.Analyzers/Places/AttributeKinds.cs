using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Places;

/// <summary>Recognizes the attributes that need a reader.</summary>
internal static class AttributeKinds
{
    public static readonly string[] Names = ["Locked", "LockedAttribute", "Idempotent", "IdempotentAttribute", "Fenced", "FencedAttribute"];

    public static AttributeKind? Of(INamedTypeSymbol? type) =>
        type is null ? null
        : type.Is("RedisLocking.LockedAttribute") ? AttributeKind.Locked
        : type.Is("RedisLocking.IdempotentAttribute") ? AttributeKind.Idempotent
        : type.Is("RedisLocking.IFencedWork") ? AttributeKind.Fenced
        : null;
}
