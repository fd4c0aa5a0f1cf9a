using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Mvc.Filters;

namespace RedisLocking.Matrix.Tests.Handlers;

/// <summary>Creates the return values of generated handlers. Each method is named after a member of <c>ReturnValue</c>.</summary>
public static class ReturnValues
{
    private static readonly AsyncLocal<string> HandlerState = new();

    public static string PlainText(string text) => text;

    public static IEnumerable<string> LazySequence(string text)
    {
        HandlerState.Value = "set by the handler";
        return Enumerate();

        IEnumerable<string> Enumerate()
        {
            yield return $"{text}, {HandlerState.Value}, {TenantFilter.Tenant.Value}";
        }
    }

    public static DerivedReceipt DerivedType(string text) => new(text);

    public static string? NullText(string text) => null;
}

[JsonDerivedType(typeof(DerivedReceipt), "derived")]
public abstract record Receipt;

public sealed record DerivedReceipt(string Text) : Receipt;

/// <summary>A synchronous action filter that sets ambient state for the action and its result.</summary>
internal sealed class TenantFilter : IActionFilter
{
    public static readonly AsyncLocal<string> Tenant = new();

    public void OnActionExecuting(ActionExecutingContext context) => Tenant.Value = "set by the filter";

    public void OnActionExecuted(ActionExecutedContext context)
    {
        // The result is executed after this call, and still needs the tenant.
    }
}
