using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers.Templates;

/// <summary>Represents a constant template in the source code, with its location.</summary>
internal readonly record struct TemplateLiteral(string Text, Location Location)
{
    /// <summary>Gets a value indicating whether the template is an idempotency <c>Key</c>.</summary>
    public bool IsIdempotencyKey { get; init; }

    /// <summary>Returns the templates in the arguments of <c>new LockedAttribute(…)</c>, <c>RequireLock(…)</c> or <c>LockTemplate.Parse(…)</c>.</summary>
    public static IEnumerable<TemplateLiteral> FindAll(ImmutableArray<IArgumentOperation> arguments) =>
        arguments
            .Where(argument => argument.Parameter is { Name: "templates" or "template" or "text" })
            .SelectMany(argument => ArrayElements.From(argument.Value))
            .Where(value => value.ConstantValue is { HasValue: true, Value: string })
            .Select(value => new TemplateLiteral((string)value.ConstantValue.Value!, value.Syntax.GetLocation()));

    /// <summary>
    /// Returns the templates of a <c>[Locked(…)]</c> attribute. If the attribute is in a different file than <paramref name="fallbackLocation"/>, that
    /// location is used instead.
    /// </summary>
    public static IEnumerable<TemplateLiteral> FindAll(AttributeData locked, Location fallbackLocation, CancellationToken cancellationToken)
    {
        if (locked.ConstructorArguments is not [{ Kind: TypedConstantKind.Array, IsNull: false, Values: var values }])
            yield break;

        var syntax = locked.ApplicationSyntaxReference?.GetSyntax(cancellationToken) as AttributeSyntax;
        var positionalArguments = syntax?.ArgumentList?.Arguments.Where(argument => argument.NameEquals is null).ToList();
        for (var index = 0; index < values.Length; index++)
        {
            if (values[index].Value is not string text)
                continue;

            // The counts can differ if the templates are passed as an array. The arguments then don't correspond to the values.
            var location = positionalArguments?.Count == values.Length ? positionalArguments[index].Expression.GetLocation() : fallbackLocation;
            yield return new TemplateLiteral(text, location.SourceTree == fallbackLocation.SourceTree ? location : fallbackLocation);
        }
    }

    /// <summary>Returns the template if the operation sets <c>Key</c> of an <c>IdempotentAttribute</c> or an <c>IdempotencyPolicy</c>.</summary>
    public static IEnumerable<TemplateLiteral> FindIdempotencyKey(IOperation operation)
    {
        if (operation is not ISimpleAssignmentOperation { Target: IPropertyReferenceOperation { Property.Name: "Key" } key } assignment)
            return [];
        if (assignment.Value.ConstantValue.Value is not string text)
            return [];
        if (key.Property.ContainingType.ToDisplayString() is not ("RedisLocking.IdempotentAttribute" or "RedisLocking.IdempotencyPolicy"))
            return [];
        return [new TemplateLiteral(text, assignment.Value.Syntax.GetLocation()) { IsIdempotencyKey = true }];
    }

    /// <summary>
    /// Returns the value of an attribute's named argument, such as <c>Key</c>. If the attribute is in a different file than
    /// <paramref name="fallbackLocation"/>, that location is used instead.
    /// </summary>
    public static IEnumerable<TemplateLiteral> FindInNamedArgument(
        AttributeData? attribute, string argumentName, Location fallbackLocation, CancellationToken cancellationToken)
    {
        if (attribute?.NamedArguments.FirstOrDefault(argument => argument.Key == argumentName).Value.Value is not string text)
            return [];

        var syntax = attribute.ApplicationSyntaxReference?.GetSyntax(cancellationToken) as AttributeSyntax;
        var value = syntax?.ArgumentList?.Arguments.FirstOrDefault(argument => argument.NameEquals?.Name.Identifier.ValueText == argumentName)?.Expression;
        var location = value is not null && value.SyntaxTree == fallbackLocation.SourceTree ? value.GetLocation() : fallbackLocation;
        return [new TemplateLiteral(text, location) { IsIdempotencyKey = argumentName is "Key" }];
    }
}
