using Microsoft.AspNetCore.Mvc.ModelBinding;

namespace RedisLocking.AspNetCore.Values;

/// <summary>What the framework has bound for a handler. Each framework fills only some of the members.</summary>
internal readonly record struct BoundArguments
{
    /// <summary>The arguments of a minimal API.</summary>
    public IList<object?>? ByPosition { get; init; }

    /// <summary>The arguments of an action, or of the handler of a page.</summary>
    public IDictionary<string, object?>? ByName { get; init; }

    /// <summary>The object whose properties are bound: a controller, a page model, or the request of FastEndpoints.</summary>
    public object? Owner { get; init; }

    /// <summary>The handler that a page has chosen.</summary>
    public object? PageHandler { get; init; }

    /// <summary>The keys that MVC has found.</summary>
    public ModelStateDictionary? ModelState { get; init; }

    /// <summary>Whether the arguments were already checked before the application's action filters or page filters ran.</summary>
    public bool IsAfterFilters { get; init; }
}
