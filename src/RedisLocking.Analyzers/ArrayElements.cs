using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers;

/// <summary>Reads the elements of an array that is created in the source code.</summary>
internal static class ArrayElements
{
    /// <summary>Returns the elements of an array initializer or a collection expression. For any other value, returns the value itself.</summary>
    public static IEnumerable<IOperation> From(IOperation value) => value switch
    {
        IArrayCreationOperation { Initializer: { } initializer } => initializer.ElementValues.SelectMany(From),
        ICollectionExpressionOperation collection => collection.Elements.SelectMany(From),
        IConversionOperation { IsImplicit: true } conversion => From(conversion.Operand),
        _ => [value],
    };
}
