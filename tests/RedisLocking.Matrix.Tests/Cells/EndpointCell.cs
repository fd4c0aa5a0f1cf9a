namespace RedisLocking.Matrix.Tests.Cells;

/// <summary>How the handler declares its value, and so which placeholder a user writes.</summary>
internal enum Shape
{
    RouteParameter,
    QueryParameter,

    /// <summary>A parameter whose placeholder names no source.</summary>
    Parameter,
    Header,
    FormField,
    FormModel,

    /// <summary>A model whose placeholder names no source. A page also has an <c>OnGet</c> with a parameter of that name.</summary>
    Model,
    JsonBody,
}

internal enum Kind { Text, Number, OptionalNumber, Fraction, Guid, Enumeration, Date, NumberList }

/// <summary>What the handler returns.</summary>
internal enum ReturnValue
{
    PlainText,

    /// <summary>A sequence that reads <c>AsyncLocal</c> values while it's serialized. The handler and an action filter set them.</summary>
    LazySequence,

    /// <summary>A type with a polymorphic base. Its JSON has a discriminator only if it's serialized as <c>object</c>.</summary>
    DerivedType,
    NullText,
}

/// <summary>By default, an endpoint of FastEndpoints accepts only JSON. With <c>ClearDefaultAccepts</c> it takes any request, also one with JSON.</summary>
internal enum Accepts { DefaultContentTypes, AnyContentType }

/// <summary>One handler of an application. Its name is the name of its class and a segment of its routes.</summary>
internal sealed record EndpointCell(
    ApplicationCell Application, string Name, Shape Shape, Kind Kind, WhenValueIsMissing WhenMissing, Accepts Accepts, ReturnValue Returns)
{
    public const string HeaderName = "X-Item-Id";

    public string Placeholder => Application.Attachment is Attachment.OnRequestClass ? "{ItemId}" : Shape switch
    {
        Shape.RouteParameter => "{route:itemId}",
        Shape.QueryParameter => "{query:itemId}",
        Shape.Header => $"{{header:{HeaderName}}}",
        Shape.FormModel when HasFormPrefix => "{form:input.ItemId}",
        Shape.FormField or Shape.FormModel => "{form:itemId}",
        Shape.JsonBody => $"{{body:{Application.JsonName}}}",
        _ => "{itemId}",
    };

    public LockedAttribute Lock => RefusesNothing ? new($"v:{Placeholder}") : new($"v:{Placeholder}") { WhenValueIsMissing = WhenMissing };

    /// <summary>Whether the application must also answer the requests that it refuses, as it does alone.</summary>
    public bool RefusesNothing => Application.IsRecommended && WhenMissing is WhenValueIsMissing.Proceed;

    /// <summary>How a client sends the value to the place that the placeholder names.</summary>
    public Carrier OwnCarrier => Shape switch
    {
        Shape.RouteParameter => Carrier.Route,
        Shape.Header => Carrier.Header,
        Shape.FormModel when HasFormPrefix => Carrier.PrefixedForm,
        Shape.FormField or Shape.FormModel => Carrier.Form,
        Shape.JsonBody => Carrier.Json,
        _ => Carrier.Query,
    };

    public bool HasRouteParameter => RouteParameter.Length > 0;

    public bool RequiresRouteValue => Shape is Shape.RouteParameter && !Application.HasConventionalRoutes;

    /// <summary>The last segment of the route. It is optional where it only competes with the place that the placeholder names.</summary>
    public string RouteParameter => (Application, Shape) switch
    {
        ({ HasConventionalRoutes: true }, _) => "{itemId?}",
        ({ Hosting: Hosting.Blazor }, Shape.RouteParameter) => $"{{itemId{Values.RouteConstraint(Kind)}}}",
        (_, Shape.RouteParameter) => "{itemId}",
        ({ SearchesForValues: true }, not (Shape.QueryParameter or Shape.Model)) => "{itemId?}",
        _ => "",
    };

    private bool HasFormPrefix => Application.Hosting is not (Hosting.MinimalApi or Hosting.FastEndpoints);

    public string Pattern(string prefix = "") => $"{prefix}/{Name}/Run/{RouteParameter}".TrimEnd('/');

    /// <summary>The route as a user writes it for <c>ForRoute</c>.</summary>
    public string WholeRoute(Entrance entrance) =>
        Application.HasConventionalRoutes ? $"{Application.Prefix(entrance)}/{Name}/Run" : Pattern(Application.Prefix(entrance));

    public override string ToString() =>
        $"{Application}; {Shape}, {Kind}, {Placeholder}, {WhenMissing}, {Returns}{(Accepts is Accepts.AnyContentType ? $", {Accepts}" : "")}";
}
