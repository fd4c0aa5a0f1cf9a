using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;

namespace RedisLocking.AspNetCore.Tests.Values;

/// <summary>Records the value that a handler received.</summary>
public sealed class SeenValue
{
    public object? Value { get; set; }

    /// <summary>Gets or sets a callback that runs once, inside the next handler.</summary>
    public Func<Task>? DuringHandler { get; set; }

    public async Task RecordAsync(object? value)
    {
        var callback = DuringHandler;
        Value = value;
        DuringHandler = null;
        if (callback is not null)
            await callback();
    }
}

public sealed record Holder<T>(T Value);

/// <summary>Locks and records a value, with an action for each value source. <see cref="MapMinimal"/> maps the equivalent minimal APIs.</summary>
[Route("controller/[action]")]
public sealed class SpelledController<T>(SeenValue seen) : ControllerBase
{
    [HttpPost("{value}"), Locked("v:{value}")]
    public Task Route(T value) => RecordAsync(value);

    [HttpPost, Locked("v:{query:q}")]
    public Task Query([FromQuery(Name = "q")] T value) => RecordAsync(value);

    [HttpPost, Locked("v:{header:X-Value}")]
    public Task Header([FromHeader(Name = "X-Value")] T value) => RecordAsync(value);

    [HttpPost, Locked("v:{form:value}")]
    public Task Form(Holder<T> model) => RecordAsync(model is null ? null : model.Value);

    [HttpPost, Locked("v:{body:value}")]
    public Task Body([FromBody] Holder<T> model) => RecordAsync(model is null ? null : model.Value);

    internal static void MapMinimal(IEndpointRouteBuilder app)
    {
        Map("route/{value}", [Locked("v:{value}")] (T value, SeenValue seen) => seen.RecordAsync(value));
        Map("query", [Locked("v:{query:q}")] ([FromQuery(Name = "q")] T value, SeenValue seen) => seen.RecordAsync(value));
        Map("header", [Locked("v:{header:X-Value}")] ([AsParameters] InHeader input, SeenValue seen) => seen.RecordAsync(input.Value));
        Map("form", [Locked("v:{form:value}")] ([FromForm] T value, SeenValue seen) => seen.RecordAsync(value));
        Map("body", [Locked("v:{body:value}")] (Holder<T> body, SeenValue seen) => seen.RecordAsync(body.Value));

        // The ASP.NET Core analyzer fails on a handler with a type parameter, so pass the handlers as Delegate to hide them from it.
        void Map(string route, Delegate handler) => app.MapPost($"minimal/{route}", handler).DisableAntiforgery();
    }

    private Task RecordAsync(object? value) => seen.RecordAsync(ModelState.IsValid ? value : null);

    internal sealed record InHeader([FromHeader(Name = "X-Value")] T Value);
}
