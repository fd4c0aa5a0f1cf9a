using RedisLocking.Matrix.Tests.Cells;

namespace RedisLocking.Matrix.Tests.Handlers;

/// <summary>Generates the C# source of one handler, with the attributes and parameters that a user would write.</summary>
internal sealed class HandlerSource(EndpointCell endpoint)
{
    private readonly ApplicationCell _application = endpoint.Application;
    private readonly string _name = endpoint.Name;
    private readonly string _type = Values.GetTypeName(endpoint.Kind);

    public string AssemblyAttributes =>
        _application.HasPages ? $"""[assembly: RazorCompiledItem(typeof({_name}View), "mvc.1.0.razor-page", "/Pages/{_name}/Run.cshtml")]""" : "";

    public string Types => Model + Handler;

    private string Handler => _application.Hosting switch
    {
        Hosting.MinimalApi => MinimalHandler,
        Hosting.Pages or Hosting.UseMvcPages => Page,
        Hosting.Blazor => Component,
        Hosting.FastEndpoints => FastEndpoint,
        _ => Controller,
    };

    private bool BindsItself => _application is { Hosting: Hosting.MinimalApi, Binding: Binding.OwnBinder };

    private bool HasModel => endpoint.Shape is Shape.FormModel or Shape.Model or Shape.JsonBody || BindsItself;

    // A FastEndpoints handler always has a model.
    private bool DeclaresModelClass => HasModel || _application.Hosting is Hosting.FastEndpoints;

    private string Value => endpoint.Body switch
    {
        BodyModel.Union or BodyModel.ClosedHierarchy =>
            $"input switch {{ {_name}First first => (object)first.ItemId, {_name}Second second => second.ItemId, _ => null }}",
        BodyModel.UnionValue => "input?.ItemId.Value",
        _ => HasModel ? "input?.ItemId" : "itemId",
    };

    private string Validator => _application.Filtering is Filtering.AsyncValidator ? "[RecordingValidator]" : "";

    private string ReturnType => endpoint.Returns switch
    {
        ReturnValue.LazySequence => "System.Collections.Generic.IEnumerable<string>",
        ReturnValue.DerivedType => nameof(DerivedReceipt),
        _ => "string",
    };

    private string[] Routes => _application.Routing is Routing.TwoRoutesOfOneBuilder
        ? [endpoint.GetRoutePattern(), endpoint.GetRoutePattern("/again")]
        : [endpoint.GetRoutePattern()];

    private string Parameter => $"{Validator} {Source} {(HasModel ? $"{_name}Input input" : $"{_type} itemId")}";

    /// <summary>Gets the binding attribute of the parameter. It's omitted if the framework finds the value without it.</summary>
    private string Source => (endpoint.Shape, _application.Hosting) switch
    {
        _ when _application is { IsMvc: true, Binding: Binding.OwnBinder } => "[ModelBinder(typeof(LoweringBinder))]",
        (Shape.Header, _) => $"""[FromHeader(Name = "{EndpointCell.HeaderName}")]""",
        (Shape.FormField or Shape.FormModel, Hosting.MinimalApi or Hosting.ApiControllers) => "[FromForm]",
        (Shape.QueryParameter, Hosting.MinimalApi or Hosting.ApiControllers) when endpoint.Kind is Kind.NumberList => "[FromQuery]",
        (Shape.Model, Hosting.MinimalApi) => "[AsParameters]",
        (Shape.Model, Hosting.ApiControllers) => "[FromQuery]",
        (Shape.JsonBody, not (Hosting.MinimalApi or Hosting.ApiControllers)) => "[FromBody]",
        _ => "",
    };

    private string Model => endpoint.Body switch
    {
        BodyModel.Union => $$"""
            [JsonUnion(TypeClassifier = typeof(JsonUnionTypeStructuralClassifier))]
            public union {{_name}}Input({{_name}}First, {{_name}}Second);
            public class {{_name}}First { {{ValueProperty}} public bool First { get; set; } }
            public class {{_name}}Second { {{ValueProperty}} public bool Second { get; set; } }
            """,
        BodyModel.ClosedHierarchy => $$"""
            [JsonPolymorphic(InferClosedTypePolymorphism = true)]
            public closed class {{_name}}Input;
            public sealed class {{_name}}First : {{_name}}Input { {{ValueProperty}} }
            public sealed class {{_name}}Second : {{_name}}Input { {{ValueProperty}} }
            """,
        BodyModel.UnionValue => $$"""
            public union {{_name}}Value(bool, {{_type}});
            public class {{_name}}Input { public {{_name}}Value ItemId { get; set; } }
            """,
        _ => DeclaresModelClass ? ModelClass : "",
    };

    private string ValueProperty => $"public {_type} ItemId {{ get; set => field = {StoredValue}; }}";

    private string ModelClass => $$"""
        {{GetLockedAttribute(Attachment.OnRequestClass)}}
        public class {{_name}}Input
        {
            {{(endpoint.Shape is Shape.Header ? $"[FastEndpoints.FromHeader(\"{EndpointCell.HeaderName}\")]" : "")}}
            {{ValueProperty}}
            {{(BindsItself ? BindAsync : "")}}
        }
        """;

    private string StoredValue => _application.Binding is Binding.LoweringSetter ? "value?.ToLowerInvariant()" : "value";

    private string BindAsync => $$"""
        public static ValueTask<{{_name}}Input> BindAsync(HttpContext http) =>
            new(new {{_name}}Input { ItemId = http.Request.Query["itemId"].ToString().ToLowerInvariant() });
        """;

    private string MinimalHandler => $$"""
        {{GetLockedAttribute(Attachment.WithLockAttributesOf)}}
        public class {{_name}}
        {
            public static RouteHandlerBuilder Map(IEndpointRouteBuilder routes, string pattern) => routes.MapPost(pattern, Run);
            {{GetLockedAttribute(Attachment.OnHandler)}}
            public static {{ReturnType}} Run(HttpContext http, {{Parameter}}) => ReturnValues.{{endpoint.Returns}}(Probe.Record(http, {{Value}}));
        }
        """;

    private string Controller => $$"""
        {{GetLockedAttribute(Attachment.OnClass)}} {{(_application.Hosting is Hosting.ApiControllers ? "[ApiController]" : "")}}
        public class {{_name}}Controller : ControllerBase
        {
            {{GetLockedAttribute(Attachment.OnHandler)}} {{(_application.HasConventionalRoutes ? "[HttpPost]" : GetRouteAttributes("HttpPost"))}}
            public IActionResult Run({{Parameter}}) => Ok(ReturnValues.{{endpoint.Returns}}(Probe.Record(HttpContext, {{Value}})));
        }
        """;

    // The view is the class that the Razor compiler generates for a page without markup.
    private string Page => $$"""
        {{(endpoint.HasRouteParameter ? $"[RazorCompiledItemMetadata(\"RouteTemplate\", \"{endpoint.RouteParameter}\")]" : "")}}
        public class {{_name}}View : Page
        {
            public {{_name}} Model => null;
            public override Task ExecuteAsync() => Task.CompletedTask;
        }
        {{GetLockedAttribute(Attachment.OnClass)}} [IgnoreAntiforgeryToken]
        public class {{_name}} : PageModel
        {
            {{(endpoint.Shape is Shape.FormModel or Shape.Model ? PageWithProperty : PageWithParameter)}}
        }
        """;

    private string PageWithParameter => $"public IActionResult OnPost({Parameter}) => Content(Probe.Record(HttpContext, {Value}));";

    private string PageWithProperty => $$"""
        [BindProperty] public {{_name}}Input Input { get; set; }
        {{(endpoint.Shape is Shape.Model ? $"public void OnGet({_type} itemId) {{ }}" : "")}}
        public IActionResult OnPost() => Content(Probe.Record(HttpContext, Input?.ItemId));
        """;

    private string Component => $$"""
        {{GetLockedAttribute(Attachment.OnClass)}} {{GetRouteAttributes("Blazor.Route")}} [Microsoft.AspNetCore.Antiforgery.RequireAntiforgeryToken(false)]
        public class {{_name}} : BlazorPage
        {
            [Blazor.{{ComponentSource}}] public {{(HasModel ? $"{_name}Input Input" : $"{_type} ItemId")}} { get; set; }
            protected override object Value => {{(HasModel ? "Input?.ItemId" : "ItemId")}};
        }
        """;

    private string ComponentSource => endpoint.Shape switch
    {
        Shape.RouteParameter => "Parameter",
        Shape.FormField or Shape.FormModel => "SupplyParameterFromForm",
        _ => "SupplyParameterFromQuery",
    };

    private string FastEndpoint => $$"""
        {{GetLockedAttribute(Attachment.WithLockAttributesOf)}}
        public class {{_name}} : FastEndpoints.Endpoint<{{_name}}Input>
        {
            public override void Configure()
            {
                Post("{{string.Join("\", \"", Routes)}}");
                AllowAnonymous();
                {{(endpoint.Accepts is Accepts.AnyContentType ? "Description(b => FastEndpoints.RouteHandlerBuilderExtensions.ClearDefaultAccepts(b));" : "")}}
            }
            public override Task HandleAsync({{_name}}Input input, CancellationToken ct) => Send.StringAsync(Probe.Record(HttpContext, input.ItemId));
        }
        """;

    private string GetRouteAttributes(string attribute) => string.Concat(Routes.Select(route => $"[{attribute}(\"{route}\")]"));

    /// <summary>Returns the <c>[Locked]</c> attribute if the application attaches its locks to <paramref name="target"/>, or an empty string.</summary>
    private string GetLockedAttribute(Attachment target)
    {
        if (_application.Attachment != target)
            return "";

        return endpoint.ValidatesFirst
            ? $"""[Locked("{endpoint.Lock.Templates[0]}")]"""
            : $"""[Locked("{endpoint.Lock.Templates[0]}", WhenValueIsMissing = WhenValueIsMissing.Reject)]""";
    }
}
