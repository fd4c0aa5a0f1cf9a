using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.Serialization;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc.ModelBinding;

namespace RedisLocking.AspNetCore.Values;

/// <summary>A parameter or a property that a binder fills.</summary>
/// <param name="Name">Its name in the request.</param>
/// <param name="Type">Its type.</param>
/// <param name="Source">A source of placeholders, or <see cref="Other"/>. Null if the binder looks in the route, the query or the form.</param>
internal sealed record HandlerInput(string Name, Type Type, string? Source)
{
    /// <summary>The source of services, and of what no placeholder can name.</summary>
    public const string Other = "other";

    /// <summary>Returns its value after binding. Null if the framework does not show it.</summary>
    public Func<BoundArguments, object?>? Read { get; init; }

    /// <summary>Whether the application or another library binds it, so that only the result tells its value.</summary>
    public bool HasCustomBinder { get; init; }

    /// <summary>The handler of a page whose parameter it is.</summary>
    public object? PageHandler { get; init; }

    /// <summary>The input for a property of this one.</summary>
    public HandlerInput Part(PropertyInfo property) =>
        Then(property.PropertyType, owner => property.DeclaringType!.IsInstanceOfType(owner) ? property.GetValue(owner) : null) with { Name = property.Name };

    /// <summary>The input for what is inside of this one.</summary>
    public HandlerInput Then(Type type, Func<object, object?> step) =>
        this with { Type = type, Read = Read is { } outer ? arguments => Apply(step, outer(arguments)) : null };

    /// <summary>Gets the input for all elements of this list. Its value is a <see cref="ListElements"/>.</summary>
    public HandlerInput AllElements(Type elementType) => Then(elementType, static list => new ListElements([.. ((IEnumerable)list).OfType<object>()]));

    /// <summary>Applies the attributes that rename an input or choose its source.</summary>
    public HandlerInput With(IEnumerable<object> attributes) => attributes.Aggregate(this, static (input, attribute) => attribute switch
    {
        IFromRouteMetadata route => input.From("route", route.Name),
        IFromQueryMetadata query => input.From("query", query.Name),
        IFromHeaderMetadata header => input.From("header", header.Name),
        IFromFormMetadata form => input.From("form", form.Name),
        IFromBodyMetadata => input.From("body", name: null),
        SupplyParameterFromQueryAttribute query => input.From("query", query.Name),
        SupplyParameterFromFormAttribute form => input.From("form", form.Name),
        IFromServiceMetadata => input.From(Other, name: null),
        IBinderTypeProviderMetadata { BinderType: not null } => input.From(input.Source, (attribute as IModelNameProvider)?.Name) with { HasCustomBinder = true },
        IModelNameProvider named => input.From(input.Source, named.Name),
        DataMemberAttribute member => input.From(input.Source, member.Name),
        _ => input,
    });

    /// <summary>Finds what gets the value with this key. A form names a part of a model as <c>Input.Email</c> or as <c>Email</c>.</summary>
    /// <returns>That input, and its keys in the order in which MVC prefers them.</returns>
    public (HandlerInput Input, string[] Keys)? Find(string source, string key) =>
        Source is Other or "body" ? null
        : FindUnderName(source, key) is { } named ? (named, key[Name.Length..] is ['.', .. var bare] ? [key, bare] : [key])
        : FindPart(source, key) is { } part ? (part, [$"{Name}.{key}", key])
        : null;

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

    private HandlerInput From(string? source, string? name) => this with { Name = name ?? Name, Source = source };

    // A key without an index refers to all elements of a list.
    private HandlerInput Element(string index)
    {
        if (FindElementType() is not { } elementType)
            return this;

        return int.TryParse(index, CultureInfo.InvariantCulture, out var position)
            ? Then(elementType, list => ((IEnumerable)list).Cast<object?>().ElementAtOrDefault(position))
            : AllElements(elementType);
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
            return (Source is null ? source is not "header" : Source == source) ? Element(index.Trim('[', ']')) : null;
        return rest.StartsWith('.') ? Element(index.Trim('[', ']')).FindPart(source, rest[1..]) : null;
    }

    // What a binder of the application has made, such as the current user, may have an Id that is no value of the request.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Binding.Trimmed)]
    private HandlerInput? FindPart(string source, string key)
    {
        if (HasCustomBinder || Type.Assembly == typeof(object).Assembly)
            return null;

        // The attributes of a positional record are on the parameters of its constructor.
        var parameters = Type.GetConstructors().SelectMany(static one => one.GetParameters()).ToLookup(static one => one.Name, StringComparer.Ordinal);
        return Type.GetProperties(BindingFlags.Instance | BindingFlags.Public)
            .Select(property => Part(property)
                .With(parameters[property.Name].SelectMany(static parameter => parameter.GetCustomAttributes(inherit: true)))
                .With(property.GetCustomAttributes(inherit: true)))
            .Select(part => part.FindUnderName(source, key))
            .FirstOrDefault(static found => found is not null);
    }
}

/// <summary>The non-null elements of a bound list. Each of them identifies a separate lock.</summary>
internal sealed record ListElements(IReadOnlyList<object> Items);
