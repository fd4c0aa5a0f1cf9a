namespace RedisLocking.Matrix.Tests.Cells;

internal enum Hosting
{
    MinimalApi,
    ApiControllers,
    AttributeRoutes,
    ConventionalRoutes,
    Pages,
    UseMvcAttributeRoutes,
    UseMvcConventionalRoutes,
    UseMvcPages,
    Blazor,
    FastEndpoints,
}

internal enum Routing { OneRoute, NestedGroups, TwoRoutesOfOneBuilder, TwoRoutesOfTwoBuilders }

internal enum Attachment
{
    OnHandler,
    OnClass,
    OnRequestClass,
    WithLockAttributesOf,

    /// <summary><c>RequireLock</c> on the result of the <c>Map…</c> call.</summary>
    RequireLockOnBuilder,

    /// <summary><c>RequireLock</c> on the outermost group.</summary>
    RequireLockOnGroup,

    /// <summary><c>ForRoute</c> with the first route of the handler.</summary>
    ForRoute,

    /// <summary><c>ForRoute</c> with both routes of the handler.</summary>
    ForBothRoutes,
}

internal enum Pipeline { AutomaticMiddleware, UseLocking }

internal enum Binding
{
    Default,
    SnakeCase,
    LoweringConverter,
    LenientJson,

    /// <summary>The three settings above together.</summary>
    AllJsonSettings,
    Newtonsoft,
    LoweringSetter,
    OwnBinder,
}

/// <summary>Specifies which filter the application adds to the endpoints of its first builder.</summary>
internal enum Filtering
{
    NoFilter,

    /// <summary>A filter factory that creates no filter, as <c>AddValidation</c> does for a handler that has nothing to validate.</summary>
    EmptyFactory,
    EndpointFilter,

    /// <summary><c>AddValidation</c>, with an asynchronous validator on the parameter of each handler.</summary>
    AsyncValidator,
}

/// <summary>Specifies which code binds the parameters of a minimal API and writes its result.</summary>
internal enum EndpointCode { CompiledAtRunTime, SourceGenerated }

internal enum Container { BuiltIn, Autofac }

/// <summary>Contains the matrix coordinates that all endpoints of one application share.</summary>
internal sealed record ApplicationCell(
    Hosting Hosting, Routing Routing, Attachment Attachment, Pipeline Pipeline, Binding Binding, Filtering Filtering, Container Container, EndpointCode Code)
{
    public bool UsesMvcRouter => Hosting is Hosting.UseMvcAttributeRoutes or Hosting.UseMvcConventionalRoutes or Hosting.UseMvcPages;

    public bool HasPages => Hosting is Hosting.Pages or Hosting.UseMvcPages;

    public bool HasConventionalRoutes => Hosting is Hosting.ConventionalRoutes or Hosting.UseMvcConventionalRoutes;

    public bool IsMvc => Hosting is not (Hosting.MinimalApi or Hosting.Blazor or Hosting.FastEndpoints);

    public bool HasControllers => IsMvc && !HasPages;

    public bool HasOpenApi => Hosting is Hosting.MinimalApi or Hosting.ApiControllers or Hosting.FastEndpoints;

    /// <summary>Gets a value indicating whether the framework searches multiple locations of a request for a value.</summary>
    public bool SearchesForValues => Hosting is not (Hosting.MinimalApi or Hosting.ApiControllers or Hosting.Blazor);

    public bool HasTwoRoutes => Routing is Routing.TwoRoutesOfOneBuilder or Routing.TwoRoutesOfTwoBuilders;

    public bool UsesForRoute => Attachment is Attachment.ForRoute or Attachment.ForBothRoutes;

    public bool OmitsSecondRoute => Attachment is Attachment.ForRoute && HasTwoRoutes;

    /// <summary>Gets a value indicating whether one convention gives all endpoints the same template.</summary>
    public bool SharesTemplate =>
        Attachment is Attachment.RequireLockOnGroup
        || (Attachment is Attachment.RequireLockOnBuilder && Hosting is not (Hosting.MinimalApi or Hosting.FastEndpoints));

    /// <summary>Gets the JSON settings. They are the same for all FastEndpoints applications, which share a static serializer.</summary>
    public Binding JsonSettings => Hosting is Hosting.FastEndpoints ? Binding.AllJsonSettings : Binding;

    public string JsonName => JsonSettings is Binding.SnakeCase or Binding.AllJsonSettings ? "item_id" : "itemId";

    public string GetRoutePrefix(Entrance entrance) => (Routing, entrance) switch
    {
        (Routing.NestedGroups, _) => "/outer/inner",
        (_, Entrance.SecondRoute) => "/again",
        _ => "",
    };

    public override string ToString() => $"{Hosting}, {Routing}, {Attachment}, {Pipeline}, {Binding}, {Filtering}, {Container}, {Code}";
}
