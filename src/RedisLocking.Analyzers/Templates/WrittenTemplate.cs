using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers.Templates;

/// <summary>A constant template in the source code, with its location.</summary>
internal readonly record struct WrittenTemplate(string Text, Location Location)
{
    /// <summary>Whether it is a <c>Key</c>. Clients may send one that the handler has no use for.</summary>
    public bool IsKey { get; init; }

    /// <summary>The templates in the arguments of <c>new LockedAttribute(…)</c>, <c>RequireLock(…)</c> or <c>LockTemplate.Parse(…)</c>.</summary>
    public static IEnumerable<WrittenTemplate> In(ImmutableArray<IArgumentOperation> arguments) =>
        arguments
            .Where(argument => argument.Parameter is { Name: "templates" or "template" or "text" })
            .SelectMany(argument => Elements(argument.Value))
            .Where(value => value.ConstantValue is { HasValue: true, Value: string })
            .Select(value => new WrittenTemplate((string)value.ConstantValue.Value!, value.Syntax.GetLocation()));

    /// <summary>
    /// The templates of a <c>[Locked(…)]</c> attribute. If the attribute is in another file, they get the location
    /// <paramref name="elsewhere"/>.
    /// </summary>
    public static IEnumerable<WrittenTemplate> In(AttributeData locked, Location elsewhere, CancellationToken cancellationToken)
    {
        if (locked.ConstructorArguments is not [{ Kind: TypedConstantKind.Array, IsNull: false, Values: var values }])
            yield break;

        var written = (locked.ApplicationSyntaxReference?.GetSyntax(cancellationToken) as AttributeSyntax)?.ArgumentList?.Arguments
            .Where(argument => argument.NameEquals is null)
            .ToList();
        for (var index = 0; index < values.Length; index++)
        {
            if (values[index].Value is not string text)
                continue;
            var location = written?.Count == values.Length ? written[index].Expression.GetLocation() : elsewhere;
            yield return new WrittenTemplate(text, location.SourceTree == elsewhere.SourceTree ? location : elsewhere);
        }
    }

    /// <summary>The template of an operation that sets <c>Key</c> of an <c>IdempotentAttribute</c> or an <c>IdempotencyPolicy</c>.</summary>
    public static IEnumerable<WrittenTemplate> KeyIn(IOperation operation) =>
        operation is ISimpleAssignmentOperation { Target: IPropertyReferenceOperation { Property.Name: "Key" } key, Value.ConstantValue.Value: string text } set
        && key.Property.ContainingType.ToDisplayString() is "RedisLocking.IdempotentAttribute" or "RedisLocking.IdempotencyPolicy"
            ? [new WrittenTemplate(text, set.Value.Syntax.GetLocation()) { IsKey = true }]
            : [];

    /// <summary>The text of a setting of an attribute, such as <c>Key</c>. In another file, it gets the location <paramref name="elsewhere"/>.</summary>
    public static IEnumerable<WrittenTemplate> In(AttributeData? attribute, string setting, Location elsewhere, CancellationToken cancellationToken)
    {
        if (attribute?.NamedArguments.FirstOrDefault(argument => argument.Key == setting).Value.Value is not string text)
            return [];
        var written = (attribute.ApplicationSyntaxReference?.GetSyntax(cancellationToken) as AttributeSyntax)?.ArgumentList?.Arguments
            .FirstOrDefault(argument => argument.NameEquals?.Name.Identifier.ValueText == setting)?.Expression;
        var location = written is not null && written.SyntaxTree == elsewhere.SourceTree ? written.GetLocation() : elsewhere;
        return [new WrittenTemplate(text, location) { IsKey = setting is "Key" }];
    }

    private static IEnumerable<IOperation> Elements(IOperation value) => value switch
    {
        IArrayCreationOperation { Initializer: { } initializer } => initializer.ElementValues.SelectMany(Elements),
        ICollectionExpressionOperation collection => collection.Elements.SelectMany(Elements),
        IConversionOperation { IsImplicit: true } conversion => Elements(conversion.Operand),
        _ => [value],
    };
}
