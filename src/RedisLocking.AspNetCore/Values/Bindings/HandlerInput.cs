using System.Diagnostics.CodeAnalysis;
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
    /// <summary>The source of services, and of what the application binds itself.</summary>
    public const string Other = "other";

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
        IFromServiceMetadata or IBinderTypeProviderMetadata { BinderType: not null } => input.From(Other, name: null),
        IModelNameProvider named => input.From(input.Source, named.Name),
        DataMemberAttribute member => input.From(input.Source, member.Name),
        _ => input,
    });

    /// <summary>Finds what gets the value with this key. A form names a part of a model as <c>Input.Email</c> or as <c>Email</c>.</summary>
    /// <returns>That input, and its keys in the order in which MVC prefers them.</returns>
    public (HandlerInput Input, string[] Keys)? Find(string source, string key) =>
        Source is Other or "body" ? null
        : FindUnderOwnName(source, key) is { } named ? (named, key[Name.Length..] is ['.', .. var bare] ? [key, bare] : [key])
        : FindPart(Type, source, key) is { } part ? (part, [$"{Name}.{key}", key])
        : null;

    // A binder gives a single value to a list too.
    private static Type ElementOf(Type type) =>
        type.GetElementType() ?? (type.GenericTypeArguments is [var only] && type.IsAssignableTo(typeof(System.Collections.IEnumerable)) ? only : type);

    private HandlerInput From(string? source, string? name) => new(name ?? Name, Type, source);

    private HandlerInput? FindUnderOwnName(string source, string key)
    {
        if (Source is Other or "body" || !key.StartsWith(Name, StringComparison.OrdinalIgnoreCase))
            return null;

        var rest = key[Name.Length..];
        rest = rest.StartsWith('[') ? rest[(rest.IndexOf(']') + 1)..] : rest;
        if (rest.Length == 0)
            return (Source is null ? source is not "header" : Source == source) ? this with { Type = ElementOf(Type) } : null;
        return rest.StartsWith('.') ? FindPart(ElementOf(Type), source, rest[1..]) : null;
    }

    // The attributes of a positional record are on the parameters of its constructor.
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = Binding.Trimmed)]
    private HandlerInput? FindPart(Type model, string source, string key)
    {
        if (model.Assembly == typeof(object).Assembly)
            return null;

        var parameters = model.GetConstructors().SelectMany(static one => one.GetParameters()).ToLookup(static one => one.Name, StringComparer.Ordinal);
        return model.GetProperties(BindingFlags.Instance | BindingFlags.Public)
            .Select(property => new HandlerInput(property.Name, property.PropertyType, Source)
                .With(parameters[property.Name].SelectMany(static parameter => parameter.GetCustomAttributes(inherit: true)))
                .With(property.GetCustomAttributes(inherit: true)))
            .Select(part => part.FindUnderOwnName(source, key))
            .FirstOrDefault(static found => found is not null);
    }
}
