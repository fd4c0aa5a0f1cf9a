using Microsoft.CodeAnalysis;

namespace RedisLocking.Repository.Tests.Layers;

/// <summary>A line that uses a type. The path of the file is relative to its project.</summary>
internal sealed record TypeUse(string File, int Line, INamedTypeSymbol Type);
