namespace RedisLocking.Matrix.Tests.Cells;

/// <summary>Determines which combinations are valid. A rule must never exclude a combination to hide a bug in RedisLocking.</summary>
internal static class CombinationRules
{
    public static bool IsValid(ApplicationCell application) =>
        CanRoute(application) && CanAttach(application) && CanBind(application) && CanFilter(application) && CanGenerate(application);

    public static bool IsValid(EndpointCell endpoint) =>
        CanDeclare(endpoint) && CanDeclareList(endpoint) && CanDeclareBody(endpoint)
        && CanAccept(endpoint) && CanReturn(endpoint) && IsAffectedByBinding(endpoint);

    public static bool IsValid(RequestCell request)
    {
        var (endpoint, entrance, carrier, spelling, secondCarrier) = request;
        var routeExists = entrance is Entrance.FirstRoute || request.Application.HasTwoRoutes;
        var matchesRoute = !endpoint.RequiresRouteValue || carrier is Carrier.Route || secondCarrier is Carrier.Route;
        var allowsSecondValue = spelling is not Spelling.DefaultOfType && AreCompatible(carrier, secondCarrier);
        return routeExists
            && CanCarry(endpoint, carrier)
            && CanCarry(endpoint, secondCarrier)
            && CanSpell(request)
            && HasDeterministicResponse(request)
            && matchesRoute
            && (secondCarrier is Carrier.None || allowsSecondValue);
    }

    private static bool CanRoute(ApplicationCell application) => application.Routing switch
    {
        Routing.NestedGroups => !application.UsesMvcRouter,
        Routing.TwoRoutesOfOneBuilder => application.Hosting is not Hosting.ConventionalRoutes,

        // FastEndpoints assigns unique endpoint names, so its endpoints can't be mapped twice.
        Routing.TwoRoutesOfTwoBuilders => !application.UsesMvcRouter && application.Hosting is not Hosting.FastEndpoints,
        _ => true,
    };

    private static bool CanAttach(ApplicationCell application) => application.Attachment switch
    {
        Attachment.OnHandler => application.Hosting is Hosting.MinimalApi || (application.IsMvc && !application.HasPages),
        Attachment.OnClass => application.IsMvc || application.Hosting is Hosting.Blazor,
        Attachment.OnRequestClass => application.Hosting is Hosting.FastEndpoints,
        Attachment.WithLockAttributesOf => application.Hosting is Hosting.MinimalApi or Hosting.FastEndpoints,
        Attachment.ForBothRoutes => !application.UsesMvcRouter && application.HasTwoRoutes,
        _ => !application.UsesMvcRouter,
    };

    private static bool CanBind(ApplicationCell application) => (application.Hosting, application.Binding) switch
    {
        (Hosting.FastEndpoints, var binding) => binding is Binding.AllJsonSettings or Binding.LoweringSetter,
        (Hosting.Blazor, var binding) => binding is Binding.Default or Binding.LoweringSetter,
        (_, Binding.Newtonsoft) => application.IsMvc,
        (_, var binding) => binding is not Binding.AllJsonSettings,
    };

    private static bool CanFilter(ApplicationCell application) => application.Filtering switch
    {
        Filtering.NoFilter => true,

        // MVC doesn't call asynchronous validators.
        Filtering.AsyncValidator => application.Hosting is Hosting.MinimalApi,
        _ => application.Hosting is Hosting.MinimalApi or Hosting.ApiControllers or Hosting.AttributeRoutes or Hosting.ConventionalRoutes,
    };

    private static bool CanGenerate(ApplicationCell application) =>
        application.Code is EndpointCode.CompiledAtRunTime || application.Hosting is Hosting.MinimalApi;

    private static bool CanDeclareBody(EndpointCell endpoint)
    {
        var application = endpoint.Application;
        var usesSystemTextJson = (application.Hosting is Hosting.MinimalApi || application.HasControllers) && application.Binding is not Binding.Newtonsoft;
        return endpoint.Body switch
        {
            BodyModel.Class => true,
            _ when endpoint.Shape is not Shape.JsonBody || !usesSystemTextJson => false,

            // A union of a list and a single value fails at startup, and the lowering code needs a string.
            BodyModel.UnionValue => endpoint.Kind is not Kind.NumberList && application.Binding is not (Binding.LoweringSetter or Binding.LoweringConverter),
            _ => true,
        };
    }

    private static bool CanReturn(EndpointCell endpoint) =>
        endpoint.Returns is ReturnValue.PlainText || endpoint.Application.Hosting is Hosting.MinimalApi || endpoint.Application.HasControllers;

    // Lists are generated for the frameworks that bind a repeated key to an array parameter.
    private static bool CanDeclareList(EndpointCell endpoint) =>
        endpoint.Kind is not Kind.NumberList
        || (endpoint.Shape is Shape.QueryParameter or Shape.FormField or Shape.JsonBody
            && endpoint.Application.Hosting is not (Hosting.Blazor or Hosting.FastEndpoints));

    private static bool CanDeclare(EndpointCell endpoint) => (endpoint.Application.Hosting, endpoint.Shape) switch
    {
        // The source generator doesn't bind a form to a model.
        (_, Shape.FormModel) when endpoint.Application.Code is EndpointCode.SourceGenerated => false,
        (Hosting.Blazor, Shape.Header or Shape.JsonBody or Shape.Model) => false,
        (Hosting.Blazor, Shape.QueryParameter or Shape.Parameter) => endpoint.Kind is not Kind.Enumeration,

        // A shared template also applies to Blazor's built-in endpoints, whose routes lack the parameter.
        (Hosting.Blazor, Shape.RouteParameter) => endpoint.Kind is not (Kind.Enumeration or Kind.Date) && !endpoint.Application.SharesTemplate,

        // Every FastEndpoints handler has a model, so these shapes would duplicate two others.
        (Hosting.FastEndpoints, Shape.Model or Shape.FormModel) => false,
        _ => true,
    };

    private static bool CanAccept(EndpointCell endpoint) => endpoint.Application.Hosting is Hosting.FastEndpoints
        ? endpoint.Accepts is Accepts.AnyContentType || endpoint.Shape is Shape.JsonBody
        : endpoint.Accepts is Accepts.DefaultContentTypes;

    // A binding setting is combined only with the endpoints whose values it can affect.
    private static bool IsAffectedByBinding(EndpointCell endpoint) => (endpoint.Application.Binding, endpoint.Kind) switch
    {
        (Binding.Default or Binding.AllJsonSettings, _) => true,
        (Binding.SnakeCase or Binding.LenientJson or Binding.Newtonsoft, _) => endpoint.Shape is Shape.JsonBody,
        (Binding.LoweringConverter, Kind.Text) => endpoint.Shape is Shape.JsonBody,
        (Binding.LoweringSetter, Kind.Text) =>
            endpoint.Application.Hosting is Hosting.FastEndpoints || endpoint.Shape is Shape.FormModel or Shape.Model or Shape.JsonBody,
        (Binding.OwnBinder, Kind.Text) =>
            endpoint.Shape is Shape.QueryParameter || (endpoint.Application.IsMvc && endpoint.Shape is Shape.RouteParameter or Shape.FormField),
        _ => false,
    };

    private static bool CanCarry(EndpointCell endpoint, Carrier carrier) => carrier switch
    {
        Carrier.Route => endpoint.HasRouteParameter,
        Carrier.Json when endpoint.Application.Hosting is Hosting.FastEndpoints => true,
        _ when carrier.IsJson() => endpoint.Shape is Shape.JsonBody,
        _ when carrier.IsHeader() => endpoint.Shape is Shape.Header,
        Carrier.None or Carrier.Query or Carrier.Form => true,
        _ => endpoint.Shape is not (Shape.JsonBody or Shape.Header),
    };

    private static bool CanSpell(RequestCell request) => request.Spelling switch
    {
        _ when Values.GetText(request.Endpoint.Kind, request.Spelling) is null => false,
        Spelling.Documented => true,
        _ when request.Carrier is Carrier.None => false,

        // Only with these carriers is it certain that the default value came from the client.
        Spelling.DefaultOfType => request.Carrier == request.Endpoint.DefaultCarrier || request.Carrier.IsLarge() || request.Carrier is Carrier.Utf16Json,
        Spelling.Empty => request.Carrier is not Carrier.Route,
        Spelling.JsonNull => request.Carrier is Carrier.Json or Carrier.LargeJson,

        // A header can contain only ASCII, and the server trims it.
        Spelling.Rare or Spelling.Padded => !request.Carrier.IsHeader(),
        _ => true,
    };

    // A lazy sequence returns AsyncLocal values, which MVC passes from the action to its result only if model binding completes synchronously. The
    // Newtonsoft formatter can buffer a large or compressed body in a file, so the response then depends on timing, even without RedisLocking.
    private static bool HasDeterministicResponse(RequestCell request)
    {
        var mayBufferInFile = request.Application.Binding is Binding.Newtonsoft && (request.Carrier.IsLarge() || request.Carrier.IsCompressed());
        return !mayBufferInFile || request.Endpoint.Returns is not ReturnValue.LazySequence;
    }

    /// <summary>Determines whether one request can contain a different value in each of the two carriers.</summary>
    private static bool AreCompatible(Carrier carrier, Carrier secondCarrier)
    {
        if (carrier is Carrier.None || carrier.IsSentTwice())
            return false;

        var needsTwoBodies = carrier.IsJson() ? secondCarrier.IsJson() || secondCarrier.IsForm() : carrier.IsForm() && secondCarrier.IsJson();
        var usesSameKey = carrier == secondCarrier
            || (carrier, secondCarrier)
                is (Carrier.QueryInCapitals, Carrier.Query) or (Carrier.Multipart, Carrier.Form) or (Carrier.PrefixedMultipart, Carrier.PrefixedForm);
        return !needsTwoBodies && !usesSameKey;
    }
}
