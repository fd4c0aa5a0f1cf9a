using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.Serialization;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.ModelBinding;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Represents a parameter or property that's populated by model binding.</summary>
/// <param name="Name">Its name in the request.</param>
/// <param name="Type">Its declared type.</param>
/// <param name="Source">A placeholder source, or <see cref="Other"/>. Null if model binding searches the route, the query string, and the form.</param>
internal sealed record HandlerInput(string Name, Type Type, string? Source)
{
    /// <summary>The source of services and of other inputs that no placeholder can refer to.</summary>
    public const string Other = "other";

    /// <summary>Gets the function that returns the bound value. Null if the framework doesn't expose that value.</summary>
    public Func<BoundArguments, object?>? Read { get; init; }

    /// <summary>Gets a value indicating whether the application or another library binds the input, so that its value can't be predicted.</summary>
    public bool HasCustomBinder { get; init; }

    /// <summary>Gets the page handler that declares the parameter, if any.</summary>
    public object? PageHandler { get; init; }

    /// <summary>Creates the input for a property of this input.</summary>
    public HandlerInput ForProperty(PropertyInfo property)
    {
        var input = ForNestedValue(property.PropertyType, owner => property.DeclaringType!.IsInstanceOfType(owner) ? property.GetValue(owner) : null);
        return input with { Name = property.Name };
    }

    /// <summary>Creates the input for a nested value, which <paramref name="step"/> reads from the value of this input.</summary>
    public HandlerInput ForNestedValue(Type type, Func<object, object?> step) =>
        this with { Type = type, Read = Read is { } outer ? arguments => Apply(step, outer(arguments)) : null };

    /// <summary>Gets the input for all elements of this list. Its value is a <see cref="ListElements"/>.</summary>
    public HandlerInput ForAllElements(Type elementType) =>
        ForNestedValue(elementType, static list => new ListElements([.. ((IEnumerable)list).OfType<object>()]));

    /// <summary>Applies the attributes that change the name or the source of the input.</summary>
    public HandlerInput WithAttributes(IEnumerable<object> attributes) => attributes.Aggregate(this, static (input, attribute) => attribute switch
    {
        IFromRouteMetadata route => input.WithSource("route", route.Name),
        IFromQueryMetadata query => input.WithSource("query", query.Name),
        IFromHeaderMetadata header => input.WithSource("header", header.Name),
        IFromFormMetadata form => input.WithSource("form", form.Name),
        IFromBodyMetadata => input.WithSource("body", name: null),
        SupplyParameterFromQueryAttribute query => input.WithSource("query", query.Name),
        SupplyParameterFromFormAttribute form => input.WithSource("form", form.Name),
        IFromServiceMetadata => input.WithSource(Other, name: null),
        IBinderTypeProviderMetadata { BinderType: not null } =>
            input.WithSource(input.Source, (attribute as IModelNameProvider)?.Name) with { HasCustomBinder = true },
        IModelNameProvider named => input.WithSource(input.Source, named.Name),
        DataMemberAttribute member => input.WithSource(input.Source, member.Name),
        _ => input,
    });

    /// <summary>
    /// Finds the input that receives the value with the specified key. A form can refer to a model property as <c>Input.Email</c> or <c>Email</c>.
    /// </summary>
    /// <returns>The input and its keys in MVC's order of preference, or null if no input matches.</returns>
    public (HandlerInput Input, string[] Keys)? Find(string source, string key)
    {
        if (Source is Other or "body")
            return null;

        if (FindUnderName(source, key) is { } named)
        {
            string[] keys = key[Name.Length..] is ['.', .. var unprefixed] ? [key, unprefixed] : [key];
            return (named, keys);
        }

        if (FindProperty(source, key) is not { } part)
            return null;

        string[] propertyKeys = [$"{Name}.{key}", key];
        return (part, propertyKeys);
    }

    private static object? Apply(Func<object, object?> step, object? value) => value switch
    {
        null => null,
        ListElements list => new ListElements([.. list.Items.Select(step).SelectMany(Flatten)]),
        _ => step(value),
    };

    private static IEnumerable<object> Flatten(object? value) => value switch
    {
        null => [],
        ListElements list => list.Items,
        _ => [value],
    };

    private HandlerInput WithSource(string? source, string? name) => this with { Name = name ?? Name, Source = source };

    // A key without an index refers to all elements of a list.
    private HandlerInput ForElement(string index)
    {
        if (FindElementType() is not { } elementType)
            return this;

        return int.TryParse(index, CultureInfo.InvariantCulture, out var position)
            ? ForNestedValue(elementType, list => ((IEnumerable)list).Cast<object?>().ElementAtOrDefault(position))
            : ForAllElements(elementType);
    }

    private Type? FindElementType() => Type switch
    {
        _ when Type == typeof(byte[]) => null, // Model binding reads it as a single Base64 value.
        { IsArray: true } => Type.GetElementType(),
        { GenericTypeArguments: [var only] } when Type.IsAssignableTo(typeof(IEnumerable)) => only,
        _ => null,
    };

    private HandlerInput? FindUnderName(string source, string key)
    {
        if (Source is Other or "body" || !key.StartsWith(Name, StringComparison.OrdinalIgnoreCase))
            return null;

        var rest = key[Name.Length..];
        var index = rest.StartsWith('[') ? rest[..(rest.IndexOf(']') + 1)] : "";
        rest = rest[index.Length..];
        if (rest.Length == 0)
        {
            var isInSource = Source is null ? source is not "header" : Source == source;
            return isInSource ? ForElement(index.Trim('[', ']')) : null;
        }

        return rest.StartsWith('.') ? ForElement(index.Trim('[', ']')).FindProperty(source, rest[1..]) : null;
    }

    // An object from a custom binder, such as the current user, can have an Id property that doesn't come from the request.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Binding.TrimmingJustification)]
    private HandlerInput? FindProperty(string source, string key)
    {
        if (HasCustomBinder || Type.Assembly == typeof(object).Assembly)
            return null;

        // The attributes of a positional record are on the parameters of its constructor.
        var parameters = Type.GetConstructors()
            .SelectMany(static member => member.GetParameters())
            .ToLookup(static member => member.Name, StringComparer.Ordinal);
        return Type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
            .Select(property => ForProperty(property)
                .WithAttributes(parameters[property.Name].SelectMany(static parameter => parameter.GetCustomAttributes(inherit: true)))
                .WithAttributes(property.GetCustomAttributes(inherit: true)))
            .Select(part => part.FindUnderName(source, key))
            .FirstOrDefault(static found => found is not null);
    }
}

/// <summary>The non-null elements of a bound list. Each of them identifies a separate lock.</summary>
internal sealed record ListElements(IReadOnlyList<object> Items);
