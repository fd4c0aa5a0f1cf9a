namespace RedisLocking.Matrix.Tests.Cells;

/// <summary>Describes an application and the requests that are sent to it.</summary>
internal sealed record Plan(ApplicationCell Application, IReadOnlyList<EndpointCell> Endpoints, IReadOnlyList<RequestCell> Requests);

/// <summary>
/// Selects the combinations to test. The full Cartesian product is too large, so some dimensions are combined exhaustively for every seed, and the
/// seed selects the values of the others.
/// </summary>
internal sealed class Sampler(int seed)
{
    private static readonly ApplicationCell[] Applications =
    [
        .. from hosting in Enum.GetValues<Hosting>()
           from routing in Enum.GetValues<Routing>()
           from attachment in Enum.GetValues<Attachment>()
           from pipeline in Enum.GetValues<Pipeline>()
           from binding in Enum.GetValues<Binding>()
           from filtering in Enum.GetValues<Filtering>()
           from container in Enum.GetValues<Container>()
           let application = new ApplicationCell(hosting, routing, attachment, pipeline, binding, filtering, container)
           where Rules.MakesSense(application)
           select application,
    ];

    private readonly Random _random = new(seed);

    public List<Plan> Plans() => [.. BindingPlans(), .. RoutingPlans(), .. SideEffectPlans()];

    /// <summary>Crosses hosting, binding, shape, missing value and carrier. Each application has a lock on every route.</summary>
    private IEnumerable<Plan> BindingPlans()
    {
        var candidates = Applications.Where(one => !one.SharesTemplate && !one.ForgetsSecondRoute);
        foreach (var application in OneOfEach(candidates, one => (one.Hosting, one.Binding, one.Attachment is Attachment.OnRequestClass)))
        {
            var all = EndpointsOf(application);
            var endpoints = Named(OneOfEach(all, one => (one.Shape, one.WhenMissing, one.Accepts)).Union(OneOfEach(all, one => one.Kind)).Union(Texts(all)));
            yield return new(application, endpoints, [.. endpoints.SelectMany(EveryEncoding)]);
        }
    }

    /// <summary>Crosses hosting, routing, attachment and entrance, with few endpoints and plain requests.</summary>
    private IEnumerable<Plan> RoutingPlans()
    {
        var candidates = Applications.Where(one => one.Binding is Binding.Default or Binding.AllJsonSettings);
        foreach (var application in OneOfEach(candidates, one => (one.Hosting, one.Routing, one.Attachment)))
        {
            var all = Shuffled(EndpointsOf(application));
            var endpoints = Named(all.Where(one => !application.SharesTemplate || (one.Shape, one.WhenMissing) == (all[0].Shape, all[0].WhenMissing)).Take(2));
            yield return new(application, endpoints, [.. endpoints.SelectMany(PlainRequests)]);
        }
    }

    /// <summary>Crosses hosting, filtering and return value. Each application also has a list, and an enumeration in a JSON body.</summary>
    private IEnumerable<Plan> SideEffectPlans()
    {
        var candidates = Applications.Where(one =>
            one is { IsRecommended: true, Binding: Binding.Default, SharesTemplate: false, ForgetsSecondRoute: false }
            && (one.Hosting is Hosting.MinimalApi || (one.HasControllers && one.Routing is Routing.TwoRoutesOfTwoBuilders)));
        foreach (var application in OneOfEach(candidates, one => (one.Hosting, one.Filtering)))
        {
            var all = EndpointsOf(application).Where(one => one.RefusesNothing).ToArray();
            var lists = OneOfEach(all.Where(one => one.Kind is Kind.NumberList), one => one.Shape);
            var enumerations = OneOfEach(all.Where(one => one is { Kind: Kind.Enumeration, Shape: Shape.JsonBody }), one => one.Returns);
            var endpoints = Named(lists.Union(enumerations));
            yield return new(application, endpoints, [.. endpoints.SelectMany(endpoint => PlainRequests(endpoint).Union(RequestsBoundLate(endpoint)))]);
        }
    }

    /// <summary>The requests whose values are known only after model binding.</summary>
    private static IEnumerable<RequestCell> RequestsBoundLate(EndpointCell endpoint) =>
        RequestsTo(endpoint, [Carrier.QueryTwice, Carrier.FormTwice, Carrier.LargeJson, Carrier.CompressedLargeJson, Carrier.Utf16Json])
            .Where(one => one is { Entrance: Entrance.FirstRoute, Rival: Carrier.None, Spelling: Spelling.Unusual or Spelling.DefaultOfType });

    /// <summary>Selects string endpoints, because only strings can be invalid in a lock name or be changed by the custom binders.</summary>
    private EndpointCell[] Texts(EndpointCell[] all) => OneOfEach(all.Where(one => one.Kind is Kind.Text), one => one.Shape);

    private IEnumerable<RequestCell> EveryEncoding(EndpointCell endpoint)
    {
        var all = RequestsTo(endpoint, Enum.GetValues<Carrier>()).ToArray();
        var readable = all.Where(one => one.Spelling <= Spelling.Unusual).ToArray();
        var fewestValues = all.Where(one => one.Rival is Carrier.None || (endpoint.RequiresRouteValue && one.Rival is Carrier.Route)).ToArray();
        return OneOfEach(fewestValues.Where(one => one.Spelling <= Spelling.Unusual), one => one.Carrier)
            .Union(OneOfEach(fewestValues.Where(one => one.Carrier == endpoint.OwnCarrier), one => one.Spelling))
            .Union(OneOfEach(readable.Where(one => one.Carrier == endpoint.OwnCarrier), one => one.Rival))
            .Union(OneOfEach(all.Where(one => one.Spelling >= Spelling.Empty && one.Rival == endpoint.OwnCarrier), one => one.Spelling))
            .Union(PlainRequests(endpoint).Where(one => one.Spelling is Spelling.Documented))
            .Union(Shuffled(all).Take(3));
    }

    private static IEnumerable<RequestCell> PlainRequests(EndpointCell endpoint) =>
        RequestsTo(endpoint, [endpoint.OwnCarrier, Carrier.None]).Where(one => one.Rival is Carrier.None && one.Spelling <= Spelling.Unusual);

    private static EndpointCell[] EndpointsOf(ApplicationCell application) =>
    [
        .. from shape in Enum.GetValues<Shape>()
           from kind in Enum.GetValues<Kind>()
           from whenMissing in Enum.GetValues<WhenValueIsMissing>()
           from accepts in Enum.GetValues<Accepts>()
           from returns in Enum.GetValues<ReturnValue>()
           let endpoint = new EndpointCell(application, "", shape, kind, whenMissing, accepts, returns)
           where Rules.MakesSense(endpoint)
           select endpoint,
    ];

    private static IEnumerable<RequestCell> RequestsTo(EndpointCell endpoint, Carrier[] carriers) =>
        from entrance in Enum.GetValues<Entrance>()
        from carrier in carriers
        from spelling in Enum.GetValues<Spelling>()
        from rival in Carriers.Rivals
        let request = new RequestCell(endpoint, entrance, carrier, spelling, rival)
        where Rules.MakesSense(request)
        select request;

    private static EndpointCell[] Named(IEnumerable<EndpointCell> endpoints) => [.. endpoints.Select((one, index) => one with { Name = $"Item{index:000}" })];

    private T[] OneOfEach<T, TKey>(IEnumerable<T> cells, Func<T, TKey> key) =>
        [.. cells.GroupBy(key).Select(group => group.ElementAt(_random.Next(group.Count())))];

    private T[] Shuffled<T>(T[] cells)
    {
        T[] copy = [.. cells];
        _random.Shuffle(copy);
        return copy;
    }
}
