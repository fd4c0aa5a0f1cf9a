using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Projects;
using RedisLocking.Analyzers.Templates;
using RedisLocking.Core.Requests.Policies;

namespace RedisLocking.Analyzers.Requests;

/// <summary>Resolves a placeholder's path through properties, using the rules of <c>PlaceholderPath</c> in RedisLocking.Core.</summary>
internal static class RequestPath
{
    /// <summary>Returns the error in a placeholder such as <c>{Order.Id}</c>, or null if its path might lead to a single value or a list of them.</summary>
    public static PlaceholderError? Validate(INamedTypeSymbol request, LockPlaceholder placeholder)
    {
        if (PlaceholderSources.IsAvailableToMessages(placeholder.Source))
            return null; // These values come from the HTTP request that sends the message.
        if (placeholder.Source is { } source)
            return CreateSourceError(request, source, placeholder.Path);

        ITypeSymbol type = request;
        foreach (var segment in placeholder.Path.Split('.'))
        {
            var owners = GetOwners(request, type, segment).ToList();

            // The type argument of a type parameter is known only when the request is sent.
            if (owners.Exists(owner => owner.TypeKind is TypeKind.TypeParameter or TypeKind.Error))
                return null;

            var properties = owners.Select(owner => FindProperty(owner, segment)).OfType<IPropertySymbol>().ToList();
            if (properties is not [var first, ..])
            {
                var owner = FindTraversedElementType(request, type) ?? type;
                return new PlaceholderError($"refers to '{segment}'; {owner.Name} {ListProperties(owner)}", FindCorrection(request, placeholder.Path));
            }

            if (properties.Exists(property => property.Type.UnwrapNullable().TypeKind is TypeKind.TypeParameter or TypeKind.Error))
                return null;
            if (properties.Find(other => !SymbolEqualityComparer.Default.Equals(other.Type.UnwrapNullable(), first.Type.UnwrapNullable())) is { } second)
                return CreateMixedTypesError(first, second);

            type = first.Type.UnwrapNullable();
        }

        var invalid = type.GetCases(stopAt: IsSingleValue).FirstOrDefault(unionCase => !IsValueOrListOfValues(unionCase));
        return invalid is null ? null : CreateNotSingleValueError(invalid);
    }

    /// <summary>Returns an error message, or null if the property that <c>Inner</c> specifies might contain a request.</summary>
    public static string? ValidateInner(INamedTypeSymbol wrapper, string inner)
    {
        if (GetReadableProperties(wrapper).FirstOrDefault(property => property.Name == inner) is not { } found)
            return $"refers to '{inner}'; {wrapper.Name} {NameList.Format("property", GetNames(GetReadableProperties(wrapper)))}";
        if (found.Type.GetCases(stopAt: IsRequest).FirstOrDefault(IsNeverRequest) is not { } type)
            return null;

        return $"refers to a {GetDisplayName(type)}, which is never a request; specify the property that contains the request";
    }

    // A type that is unsealed and isn't a System type is never reported, because a request might derive from it.
    private static bool IsNeverRequest(ITypeSymbol type)
    {
        var isFrameworkType = type.ContainingNamespace?.ToDisplayString().Split('.')[0] == nameof(System);
        var mightBeBaseOfRequest = !type.IsSealed && type is not IArrayTypeSymbol && !isFrameworkType;
        var isValueOrCollection = IsSingleValue(type) || IsCollection(type);
        return !mightBeBaseOfRequest && isValueOrCollection && !IsRequest(type);
    }

    // Returns the types in which a name is looked up. A property of a list or union itself, such as Count, takes precedence over a property of its
    // elements or cases.
    private static IEnumerable<ITypeSymbol> GetOwners(ITypeSymbol request, ITypeSymbol type, string name)
    {
        var isRequestItself = SymbolEqualityComparer.Default.Equals(type, request);
        foreach (var unionCase in type.GetCases(stopAt: HasProperty))
        {
            var elementType = isRequestItself || HasProperty(unionCase) ? null : FindElementType(unionCase);
            foreach (var owner in elementType?.GetCases(stopAt: HasProperty) ?? [unionCase])
                yield return owner;
        }

        bool HasProperty(ITypeSymbol candidate) => FindProperty(candidate, name) is not null;
    }

    private static IPropertySymbol? FindProperty(ITypeSymbol type, string name) => GetOwnProperties(type).FirstOrDefault(property => property.Name == name);

    // The Value property of a union is omitted, so that the name refers to a property of its cases.
    private static IEnumerable<IPropertySymbol> GetOwnProperties(ITypeSymbol type) =>
        GetReadableProperties(type).Where(property => property.Name != "Value" || !type.IsUnion);

    private static IEnumerable<IPropertySymbol> GetPropertiesWithCases(ITypeSymbol type) => type.GetCases().Prepend(type).SelectMany(GetOwnProperties);

    private static PlaceholderError CreateMixedTypesError(IPropertySymbol first, IPropertySymbol second) => new(
        $"refers to '{first.Name}', which is a {GetDisplayName(first.Type)} in {first.ContainingType.Name} but a {GetDisplayName(second.Type)} in "
        + $"{second.ContainingType.Name}; use one type in all cases, or add a property to the union that returns the value to lock");

    private static string GetDisplayName(ITypeSymbol type) => type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat);

    // A path can pass through a list in a property, but not through a request that is itself a list.
    private static ITypeSymbol? FindTraversedElementType(ITypeSymbol request, ITypeSymbol type) =>
        SymbolEqualityComparer.Default.Equals(type, request) ? null : FindElementType(type);

    // Bytes and characters don't form a list.
    private static ITypeSymbol? FindElementType(ITypeSymbol type)
    {
        var enumerables = type.AllInterfaces.Prepend(type).OfType<INamedTypeSymbol>()
            .Where(candidate => candidate.OriginalDefinition.SpecialType is SpecialType.System_Collections_Generic_IEnumerable_T)
            .ToList();
        var element = enumerables.Count == 1 ? enumerables[0].TypeArguments[0] : null;
        return element is null or { SpecialType: SpecialType.System_Byte or SpecialType.System_Char } ? null : element.UnwrapNullable();
    }

    private static bool IsValueOrListOfValues(ITypeSymbol type) =>
        type.GetCases(stopAt: IsSingleValue).All(unionCase => IsSingleValue(unionCase) || IsListOfValues(unionCase));

    private static bool IsListOfValues(ITypeSymbol type) =>
        FindElementType(type) is { } element && element.GetCases(stopAt: IsSingleValue).All(unionCase => IsSingleValue(unionCase) && !IsTuple(unionCase));

    // The text of a tuple or a dictionary entry contains all of its parts, so two quantities of one product would acquire different locks.
    private static bool IsTuple(ITypeSymbol type) =>
        type is INamedTypeSymbol named && named.Is("System.Runtime.CompilerServices.ITuple", "System.Collections.Generic.KeyValuePair");

    private static bool IsCollection(ITypeSymbol type) =>
        type.AllInterfaces.Prepend(type).Any(candidate => candidate.SpecialType is SpecialType.System_Collections_IEnumerable);

    private static bool IsRequest(ITypeSymbol type) =>
        type.HasOwnLock() || (type is INamedTypeSymbol named && named.Is("MediatR.IBaseRequest", "MediatR.IStreamRequest"));

    private static PlaceholderError CreateSourceError(ITypeSymbol request, string source, string path)
    {
        // In {Id:int} or {Date:yyyy}, the text before the colon is the property.
        var isProperty = GetPropertiesWithCases(request).Any(property => property.Name.Equals(source, StringComparison.OrdinalIgnoreCase));
        if (isProperty && PlaceholderSources.Find(source) is null)
            return new PlaceholderError("has a route constraint or a format, which placeholders don't support", FindCorrection(request, source));

        return new PlaceholderError(
            $"has the source '{source}'; the placeholders of a request are its properties, without a source", FindCorrection(request, path));
    }

    private static PlaceholderCorrection? FindCorrection(ITypeSymbol request, string path)
    {
        var corrected = PlaceholderCorrection.FindPath(request, path, GetCandidates, IsValueOrListOfValues);
        return corrected is null ? null : new PlaceholderCorrection(Source: null, corrected);

        IEnumerable<(string, ITypeSymbol)> GetCandidates(ITypeSymbol type)
        {
            var elementProperties = FindTraversedElementType(request, type) is { } element ? GetPropertiesWithCases(element) : [];
            return GetPropertiesWithCases(type).Concat(elementProperties).Select(property => (property.Name, property.Type.UnwrapNullable()));
        }
    }

    private static PlaceholderError CreateNotSingleValueError(ITypeSymbol type)
    {
        // A property of a collection, such as Count, doesn't identify its elements.
        var remedy = FindElementType(type) switch
        {
            { } element when !IsCollection(element) && GetPropertiesWithCases(element).Any() =>
                $"specify a property of its elements: {element.Name} {ListProperties(element)}",
            _ when IsCollection(type) => "add a property that returns the value to lock, or a list of such values",
            _ => $"specify one of its properties: it {ListProperties(type)}",
        };
        return new PlaceholderError($"is a {GetDisplayName(type)}, which is not a single value; {remedy}");
    }

    private static string ListProperties(ITypeSymbol type) => NameList.Format("property", GetNames(GetPropertiesWithCases(type)));

    private static string[] GetNames(IEnumerable<IPropertySymbol> properties) =>
        [.. properties.Select(property => property.Name).Distinct(StringComparer.Ordinal)];

    // The most derived type comes first, so that a property which hides another is found first. An interface also has the
    // properties of its base interfaces.
    private static IEnumerable<IPropertySymbol> GetReadableProperties(ITypeSymbol type)
    {
        var declaringTypes = type.TypeKind == TypeKind.Interface ? type.AllInterfaces.Prepend(type) : GetTypeHierarchy(type);
        return declaringTypes
            .SelectMany(owner => owner.GetMembers().OfType<IPropertySymbol>())
            .Where(property => property is { IsStatic: false, IsIndexer: false, DeclaredAccessibility: Accessibility.Public })
            .Where(property => property.GetMethod is { DeclaredAccessibility: Accessibility.Public });
    }

    private static bool IsSingleValue(ITypeSymbol type) =>
        type.TypeKind is TypeKind.TypeParameter or TypeKind.Error
        || type.SpecialType == SpecialType.System_String
        || IsFormattable(type)
        || HasCustomToString(type);

    private static bool IsFormattable(ITypeSymbol type) =>
        type.TypeKind == TypeKind.Enum
        || type.AllInterfaces.Prepend(type).Any(implemented => implemented is { Name: nameof(IFormattable), ContainingNamespace.Name: nameof(System) });

    // The generated ToString of a record is not accepted, because its result changes if a property is added.
    private static bool HasCustomToString(ITypeSymbol type)
    {
        if (type.TypeKind is TypeKind.Interface or TypeKind.Array or TypeKind.Dynamic)
            return false;
        var method = GetTypeHierarchy(type)
            .SelectMany(owner => owner.GetMembers(nameof(ToString)))
            .OfType<IMethodSymbol>()
            .FirstOrDefault(method => method is { Parameters.IsEmpty: true, IsStatic: false, DeclaredAccessibility: Accessibility.Public });

        // The ToString of object and ValueType returns only the type name, so it doesn't identify a value.
        return method is { IsImplicitlyDeclared: false }
            && method.ContainingType.SpecialType is not (SpecialType.System_Object or SpecialType.System_ValueType)
            && !method.GetAttributes().Any(attribute => attribute.AttributeClass?.Name == "CompilerGeneratedAttribute");
    }

    private static IEnumerable<ITypeSymbol> GetTypeHierarchy(ITypeSymbol? type)
    {
        for (; type is not null; type = type.BaseType)
            yield return type;
    }
}
