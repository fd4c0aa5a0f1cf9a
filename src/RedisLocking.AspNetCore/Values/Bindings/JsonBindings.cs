using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using RedisLocking.Core.Requests.Policies;
using RedisLocking.Unions;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Determines how the handler receives a value from its JSON body, using the application's converters.</summary>
/// <param name="options">The JSON options that model binding uses.</param>
/// <param name="isOtherSerializer">Whether model binding uses another serializer, whose converters and property names aren't in these options.</param>
internal sealed class JsonBindings(JsonSerializerOptions options, bool isOtherSerializer)
{
    private readonly JsonContracts _contracts = new(options);

    /// <summary>Determines how the handler receives the value at a path such as <c>user.email</c>.</summary>
    public HandlerValue Find(HandlerInput body, string path)
    {
        try
        {
            return Find(new Position(body, [new JsonDeclaration(body.Type)], IsInUnion: false), path.Split('.'));
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException)
        {
            return HandlerValue.Unknown; // System.Text.Json has no valid contract for a type on the path.
        }
    }

    /// <summary>Returns the path of the JSON value that is spelled like <paramref name="path"/>, or null if none is known.</summary>
    public string? CorrectPath(HandlerInput body, string path)
    {
        if (isOtherSerializer)
            return null;

        try
        {
            var corrected = PlaceholderCorrection.FindPath(new JsonDeclaration(body.Type), path, GetDeserializedProperties, value => !IsObject(value));
            return corrected is not null && Find(body, corrected).Binding is { } binding && binding != Binding.NotInModel ? corrected : null;
        }
        catch (Exception failure) when (failure is NotSupportedException or InvalidOperationException)
        {
            return null; // System.Text.Json has no valid contract for a type on the path.
        }

        IEnumerable<(string, JsonDeclaration)> GetDeserializedProperties(JsonDeclaration owner) =>
            from property in _contracts.GetCases([owner]).SelectMany(_contracts.GetProperties)
            where !property.Declaration.IsComputed
            select (property.Name, property.Declaration);
    }

    // Every serializer reads a GUID or a number in the same way.
    private static bool IsSerializerIndependent(Type type) =>
        type == typeof(Guid) || (!type.IsEnum && Type.GetTypeCode(type) is >= TypeCode.SByte and <= TypeCode.Decimal);

    // Parses a raw value with System.Text.Json, and falls back to the lenient text parser. The fallback covers settings that aren't in the options,
    // such as the number handling of a property.
    private static object? Parse(RawValue sent, JsonTypeInfo contract, Func<RawValue, object?>? lenient)
    {
        try
        {
            var json = sent.IsJsonLiteral ? sent.Text : $"\"{JsonEncodedText.Encode(sent.Text)}\"";
            return JsonSerializer.Deserialize(json, contract);
        }
        catch (JsonException)
        {
            return lenient?.Invoke(sent);
        }
    }

    // Multiple types can have a member with the same name. The model's own type takes precedence, because its member can hide an inherited one.
    private static object? ReadMember(object? model, List<JsonMember> members)
    {
        if (model is null)
            return null;

        var member = members.Find(candidate => candidate.Owner == model.GetType()) ?? members.Find(candidate => candidate.Owner.IsInstanceOfType(model));
        return member?.Read(model);
    }

    private static HandlerValue CreateMixedTypesError(IEnumerable<JsonDeclaration> declarations)
    {
        var typeNames = string.Join(", ", declarations.Select(static declaration => FormatName(declaration.ValueType)).Distinct(StringComparer.Ordinal));
        return HandlerValue.Ambiguous($"whose path leads to different types ({typeNames}), depending on the union case or derived type");
    }

    private static string FormatName(Type type) =>
        type.IsGenericType ? $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GenericTypeArguments.Select(FormatName))}>" : type.Name;

    private bool IsObject(JsonDeclaration declaration) => _contracts.GetKind(declaration) is JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary;

    /// <summary>Follows a path, one name per recursive call.</summary>
    private HandlerValue Find(Position position, string[] names)
    {
        if (names is not [var name, .. var remainingNames])
            return DescribeListOrValue(position);

        // A scalar case of a union lacks the member, like any other case without it.
        var owners = _contracts.GetCases(position.Declarations);
        var isUnion = !owners.SequenceEqual(position.Declarations);
        if (isUnion)
            owners.RemoveAll(static owner => Binding.IsBuiltIn(owner.ValueType));

        var kinds = owners.ConvertAll(_contracts.GetKind);
        if (kinds.Contains(JsonTypeInfoKind.Dictionary) && name.Equals(nameof(IDictionary.Keys), StringComparison.OrdinalIgnoreCase))
            return HandlerValue.Unreadable;

        var members = owners.SelectMany(owner => _contracts.FindMembers(owner, name)).ToList();
        if (members is not [var first, ..])
            return DescribeMissingMember(owners, kinds);
        if (kinds.Contains(JsonTypeInfoKind.Enumerable))
            return CreateMixedTypesError(owners);

        var isInUnion = isUnion || position.IsInUnion;
        if (isInUnion && owners.Find(owner => _contracts.GetKind(owner) is JsonTypeInfoKind.None) is { } opaque)
            return HandlerValue.Ambiguous($"whose path leads through {FormatName(opaque.ValueType)} in one union case, and its converter hides its properties");

        var input = position.Input.ForNestedValue(first.Name, first.Declaration.Type, model => ReadMember(UnionTypes.Unwrap(model), members));
        return Find(new Position(input, members.ConvertAll(static member => member.Declaration), isInUnion), remainingNames);
    }

    private HandlerValue DescribeMissingMember(List<JsonDeclaration> owners, List<JsonTypeInfoKind> kinds)
    {
        // The properties of a value with a custom converter are unknown.
        var hasExtensionData = owners.SelectMany(_contracts.GetProperties).Any(static member => member.Declaration.Property!.IsExtensionData);
        var mayHaveUnknownProperties = isOtherSerializer || hasExtensionData || kinds.Contains(JsonTypeInfoKind.None);
        if (mayHaveUnknownProperties)
            return HandlerValue.Unknown;

        return kinds.Contains(JsonTypeInfoKind.Enumerable) ? HandlerValue.Unreadable : HandlerValue.Unknown with { Binding = Binding.NotInModel };
    }

    private HandlerValue DescribeListOrValue(Position position)
    {
        var cases = _contracts.GetCases(position.Declarations, stopAt: Binding.HasOwnText);
        var elements = cases.Select(_contracts.FindElement).OfType<JsonDeclaration>().ToList();
        if (elements is not [var first, ..])
            return DescribeValue(position);
        if (elements.Count < cases.Count)
            return CreateMixedTypesError(cases);

        var list = position.Input.ForNestedValue(nameof(IUnion.Value), cases[0].Type, Binding.Unwrap);
        return DescribeValue(position with { Input = list.ForAllElements(first.Type), Declarations = elements });
    }

    private HandlerValue DescribeValue(Position position)
    {
        var (input, declarations, isInUnion) = position;
        var bindings = declarations.ConvertAll(CreateBinding);
        var withoutText = declarations.Where((_, index) => bindings[index] is null).ToList();
        if (withoutText.Find(static declaration => Binding.IsReplacedByCase(declaration.ValueType)) is { } union)
            return HandlerValue.Ambiguous($"whose value is the union {FormatName(union.ValueType)}, and not each of its cases is a single value");

        // A string "07" and a number 7 have different names. Derived types can mix single values, which are each locked as the handler receives them.
        var hasMultipleTypes = declarations.DistinctBy(static declaration => declaration.ValueType).Count() > 1;
        var mixesValuesWithObjects = withoutText.Count < declarations.Count
            && withoutText.Exists(declaration => _contracts.GetKind(declaration) is not JsonTypeInfoKind.None);
        if ((hasMultipleTypes && isInUnion) || mixesValuesWithObjects)
            return CreateMixedTypesError(declarations);

        // If the bound value has no text, only the raw request could provide it, which isn't possible for a list or a computed property.
        var binding = bindings[0];
        var hasText = binding is not null && !declarations.Exists(static declaration => ValueText.IsTuple(declaration.ValueType));
        var isComputed = declarations.Exists(static declaration => declaration.IsComputed);
        var needsBoundValue = (input.IsList || isComputed) && !isOtherSerializer;
        if (!hasText && needsBoundValue)
            return HandlerValue.Unreadable;

        // If model binding uses another serializer, its result can be predicted only for plain strings, GUIDs, and numbers.
        var isPredictable = binding == Binding.Verbatim || !isOtherSerializer || IsSerializerIndependent(declarations[0].ValueType);
        BoundInput[] bound = binding is null || input.Read is null ? [] : [new BoundInput(input, Binding.Combine(bindings.OfType<Binding>()), keys: [])];
        return new HandlerValue(isPredictable ? binding : null, Locations: [], bound) { NeedsBoundValue = needsBoundValue, IsInUnion = isInUnion };
    }

    private Binding? CreateBinding(JsonDeclaration declaration)
    {
        var type = declaration.ValueType;
        var contract = _contracts.GetContract(declaration);
        var isPlainString = type == typeof(string) && contract.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly;
        if (isPlainString)
            return Binding.Verbatim;

        var lenient = TextParsers.Find(type);
        Func<RawValue, object?>? parse = isOtherSerializer ? lenient : sent => Parse(sent, contract, lenient);
        if (!Binding.IsReplacedByCase(type))
            return Binding.Create(type, parse);

        var cases = _contracts.GetCases([declaration], stopAt: Binding.HasOwnText);
        return Binding.CreateForUnion(cases.Select(static unionCase => unionCase.Type), parse);
    }

    /// <summary>Represents the value that a path has reached.</summary>
    /// <param name="Input">Reads the value from the handler's arguments.</param>
    /// <param name="Declarations">The declarations of the value. The first one predicts the lock name before model binding.</param>
    /// <param name="IsInUnion">Whether the path has passed through a union.</param>
    private sealed record Position(HandlerInput Input, List<JsonDeclaration> Declarations, bool IsInUnion);
}
