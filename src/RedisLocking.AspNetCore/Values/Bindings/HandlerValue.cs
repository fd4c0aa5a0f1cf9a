namespace RedisLocking.AspNetCore.Values;

/// <summary>Describes how a handler receives the value of a placeholder.</summary>
/// <param name="Binding">Predicts the value before model binding. Null if its parser is unknown.</param>
/// <param name="Locations">The locations that model binding searches, in order. Empty if they're the same as the placeholder's.</param>
/// <param name="Bound">The inputs that contain the value after model binding, with parameters first. Empty if they aren't accessible.</param>
internal sealed record HandlerValue(Binding? Binding, ValueLocation[] Locations, BoundInput[] Bound)
{
    public static readonly HandlerValue Unknown = new(Binding: null, Locations: [], Bound: []);

    /// <summary>A part of the JSON body that a placeholder can't read: a property of list elements, the keys of a dictionary, or tuples.</summary>
    public static readonly HandlerValue Unreadable = new(Binding.NotInModel, Locations: [], Bound: []) { IsUnreadable = true };

    /// <summary>Gets a value indicating whether this is <see cref="Unreadable"/>.</summary>
    public bool IsUnreadable { get; private init; }

    /// <summary>Gets a value indicating whether only the bound JSON model provides the value, because it's a list or a computed property.</summary>
    public bool NeedsBoundValue { get; init; }

    /// <summary>Gets a value indicating whether the path to the value passes through a union.</summary>
    public bool IsInUnion { get; init; }

    /// <summary>Gets the reason that the value can't be locked for each union case or derived type, as a relative clause. Null if it can.</summary>
    public string? Ambiguity { get; private init; }

    public static HandlerValue Ambiguous(string reason) => Unknown with { Ambiguity = reason };
}
