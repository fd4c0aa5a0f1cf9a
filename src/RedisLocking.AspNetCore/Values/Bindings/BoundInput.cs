using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Primitives;

namespace RedisLocking.AspNetCore.Values;

/// <summary>Reads the value of a lock template placeholder from the handler's arguments after model binding.</summary>
/// <param name="input">The parameter or property that receives the value.</param>
/// <param name="binding">Converts the bound value to the text for the lock name.</param>
/// <param name="keys">The keys of the input in the form, the route, or the query string. Empty for a property of a JSON body.</param>
internal sealed class BoundInput(HandlerInput input, Binding binding, string[] keys)
{
    private readonly object? _defaultValue = GetDefault(input.Type);

    /// <summary>Gets a value indicating whether the input is a top-level value, which has one key, rather than a model property.</summary>
    public bool IsParameter => keys is [_];

    public bool IsList => input.IsList;

    public bool AppliesTo(BoundArguments arguments) => input.PageHandler is null || input.PageHandler == arguments.PageHandler;

    /// <summary>Gets the text of the value, or of each element of a list. The result is empty if the handler receives no value.</summary>
    /// <param name="arguments">The arguments.</param>
    /// <param name="mayBeSent">False only if the request is known to have no value in the placeholder's source.</param>
    public StringValues GetTexts(BoundArguments arguments, bool mayBeSent)
    {
        var value = TryRead(arguments);
        if (value is ListElements list)
        {
            return list.Items
                .Select(GetText)
                .OfType<string>()
                .Distinct(StringComparer.Ordinal)
                .ToArray();
        }

        if (value is null)
            return StringValues.Empty;

        // Model binding leaves the default if it finds no value. Treat that as missing, or all such requests would share one lock.
        var isUnset = value.Equals(_defaultValue) && !WasSent(arguments, mayBeSent);
        return isUnset ? StringValues.Empty : new StringValues(GetText(value));
    }

    private string? GetText(object value)
    {
        var text = binding.GetBoundText(value);
        return string.IsNullOrWhiteSpace(text) ? null : text;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "A value type needs no constructor.")]
    private static object? GetDefault(Type type) =>
        type.IsValueType && Nullable.GetUnderlyingType(type) is null ? RuntimeHelpers.GetUninitializedObject(type) : null;

    private bool WasSent(BoundArguments arguments, bool mayBeSent)
    {
        // Only MVC has a model state, and a property of a JSON body has no keys to look up in it.
        if (keys is [] || arguments.ModelState is not { } modelState)
            return mayBeSent;

        return keys.Any(key => modelState[key] is { AttemptedValue: [_, ..], Errors: [] });
    }

    private object? TryRead(BoundArguments arguments)
    {
        try
        {
            return input.Read!(arguments);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null; // An application's getter can throw for a model that isn't validated yet.
        }
    }
}
