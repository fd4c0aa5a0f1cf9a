namespace RedisLocking.Matrix.Tests.Cells;

/// <summary>Describes an application and the requests that are sent to it.</summary>
internal sealed record Plan(ApplicationCell Application, IReadOnlyList<EndpointCell> Endpoints, IReadOnlyList<RequestCell> Requests);

/// <summary>
/// Selects the combinations to test. The full Cartesian product is too large, so some dimensions are combined exhaustively for every seed, and the
/// seed selects the values of the others.
/// </summary>
internal sealed class Sampler(int seed)
{
    private const int EndpointsPerRoutingPlan = 2;
    private const int RandomRequestsPerEndpoint = 3;

    private static readonly ApplicationCell[] Applications =
    [
        .. from hosting in Enum.GetValues<Hosting>()
           from routing in Enum.GetValues<Routing>()
           from attachment in Enum.GetValues<Attachment>()
           from pipeline in Enum.GetValues<Pipeline>()
           from binding in Enum.GetValues<Binding>()
           from filtering in Enum.GetValues<Filtering>()
           from container in Enum.GetValues<Container>()
           from code in Enum.GetValues<EndpointCode>()
           let application = new ApplicationCell(hosting, routing, attachment, pipeline, binding, filtering, container, code)
           where CombinationRules.IsValid(application)
           select application,
    ];

    private readonly Random _random = new(seed);

    public List<Plan> CreatePlans() => [.. CreateBindingPlans(), .. CreateRoutingPlans(), .. CreateSideEffectPlans(), .. CreateBodyPlans()];

    /// <summary>Crosses hosting, binding, shape, missing value and carrier. Each application has a lock on every route.</summary>
    private IEnumerable<Plan> CreateBindingPlans()
    {
        var candidates = Applications.Where(cell => !cell.SharesTemplate && !cell.OmitsSecondRoute);
        foreach (var application in PickOnePerKey(candidates, cell => (cell.Hosting, cell.Binding, cell.Attachment is Attachment.OnRequestClass)))
        {
            var validEndpoints = GetEndpoints(application);
            var byShape = PickOnePerKey(validEndpoints, cell => (cell.Shape, cell.WhenMissing, cell.Accepts));
            var byKind = PickOnePerKey(validEndpoints, cell => cell.Kind);
            var strings = PickStringEndpoints(validEndpoints);
            var endpoints = AssignNames(byShape.Union(byKind).Union(strings));
            yield return new(application, endpoints, [.. endpoints.SelectMany(PickRequestsForEveryEncoding)]);
        }
    }

    /// <summary>Crosses hosting, routing, attachment and entrance, with few endpoints and plain requests.</summary>
    private IEnumerable<Plan> CreateRoutingPlans()
    {
        var candidates = Applications.Where(cell => cell.Binding is Binding.Default or Binding.AllJsonSettings);
        foreach (var application in PickOnePerKey(candidates, cell => (cell.Hosting, cell.Routing, cell.Attachment)))
        {
            var shuffled = Shuffle(GetEndpoints(application));

            // A shared template comes from the first endpoint, so it must also fit the others.
            var compatible = application.SharesTemplate
                ? shuffled.Where(cell => cell.Shape == shuffled[0].Shape && cell.WhenMissing == shuffled[0].WhenMissing)
                : shuffled;
            var endpoints = AssignNames(compatible.Take(EndpointsPerRoutingPlan));
            yield return new(application, endpoints, [.. endpoints.SelectMany(GetPlainRequests)]);
        }
    }

    /// <summary>Crosses hosting, filtering, endpoint code and return value. Each application also has a list, and an enumeration in a JSON body.</summary>
    private IEnumerable<Plan> CreateSideEffectPlans()
    {
        var candidates = Applications.Where(cell =>
            cell is { Binding: Binding.Default, SharesTemplate: false, OmitsSecondRoute: false }
            && (cell.Hosting is Hosting.MinimalApi || (cell.HasControllers && cell.Routing is Routing.TwoRoutesOfTwoBuilders)));
        foreach (var application in PickOnePerKey(candidates, cell => (cell.Hosting, cell.Filtering, cell.Code)))
        {
            var validating = GetEndpoints(application).Where(cell => cell.ValidatesFirst).ToArray();
            var lists = PickOnePerKey(validating.Where(cell => cell.Kind is Kind.NumberList), cell => cell.Shape);
            var enumerations = PickOnePerKey(validating.Where(cell => cell is { Kind: Kind.Enumeration, Shape: Shape.JsonBody }), cell => cell.Returns);
            var endpoints = AssignNames(lists.Union(enumerations));
            yield return new(application, endpoints, [.. endpoints.SelectMany(endpoint => GetPlainRequests(endpoint).Union(GetLateBoundRequests(endpoint)))]);
        }
    }

    /// <summary>Crosses hosting, endpoint code, validation and body model, for single values, lists, and models that change their value.</summary>
    private IEnumerable<Plan> CreateBodyPlans()
    {
        var candidates = Applications.Where(cell =>
            cell is { Hosting: Hosting.MinimalApi or Hosting.ApiControllers, Binding: Binding.Default or Binding.LoweringSetter }
                and { SharesTemplate: false, OmitsSecondRoute: false });
        foreach (var application in PickOnePerKey(candidates, cell => (cell.Hosting, cell.Binding, cell.Code, cell.Filtering is Filtering.AsyncValidator)))
        {
            var withBody = GetEndpoints(application).Where(cell => cell.Shape is Shape.JsonBody);
            var endpoints = AssignNames(PickOnePerKey(withBody, cell => (cell.Body, cell.Kind is Kind.NumberList)));
            yield return new(application, endpoints, [.. endpoints.SelectMany(PickRequestsForEveryEncoding)]);
        }
    }

    /// <summary>Returns the requests whose values are known only after model binding.</summary>
    private static IEnumerable<RequestCell> GetLateBoundRequests(EndpointCell endpoint) =>
        GetRequests(endpoint, [Carrier.QueryTwice, Carrier.FormTwice, Carrier.LargeJson, Carrier.CompressedLargeJson, Carrier.Utf16Json])
            .Where(cell => cell is { Entrance: Entrance.FirstRoute, SecondCarrier: Carrier.None, Spelling: Spelling.Unusual or Spelling.DefaultOfType });

    /// <summary>Selects string endpoints, because only strings can be invalid in a lock name or be changed by the custom binders.</summary>
    private EndpointCell[] PickStringEndpoints(EndpointCell[] endpoints) => PickOnePerKey(endpoints.Where(cell => cell.Kind is Kind.Text), cell => cell.Shape);

    /// <summary>Selects a request for each carrier, each spelling and each second carrier, and adds a few random requests.</summary>
    private IEnumerable<RequestCell> PickRequestsForEveryEncoding(EndpointCell endpoint)
    {
        var requests = GetRequests(endpoint, Enum.GetValues<Carrier>()).ToArray();
        var withFewestValues = requests
            .Where(cell => cell.SecondCarrier is Carrier.None || (endpoint.RequiresRouteValue && cell.SecondCarrier is Carrier.Route))
            .ToArray();
        var commonInDefaultCarrier = requests.Where(cell => HasCommonSpelling(cell) && cell.Carrier == endpoint.DefaultCarrier);
        var invalidWithValidSecondValue = requests.Where(cell => cell.Spelling >= Spelling.Empty && cell.SecondCarrier == endpoint.DefaultCarrier);

        var byCarrier = PickOnePerKey(withFewestValues.Where(HasCommonSpelling), cell => cell.Carrier);
        var bySpelling = PickOnePerKey(withFewestValues.Where(cell => cell.Carrier == endpoint.DefaultCarrier), cell => cell.Spelling);
        var bySecondCarrier = PickOnePerKey(commonInDefaultCarrier, cell => cell.SecondCarrier);
        var byInvalidSpelling = PickOnePerKey(invalidWithValidSecondValue, cell => cell.Spelling);
        var plainRequests = GetPlainRequests(endpoint).Where(cell => cell.Spelling is Spelling.Documented);
        var randomRequests = Shuffle(requests).Take(RandomRequestsPerEndpoint);
        return byCarrier.Union(bySpelling).Union(bySecondCarrier).Union(byInvalidSpelling).Union(plainRequests).Union(randomRequests);
    }

    private static IEnumerable<RequestCell> GetPlainRequests(EndpointCell endpoint) =>
        GetRequests(endpoint, [endpoint.DefaultCarrier, Carrier.None]).Where(cell => cell.SecondCarrier is Carrier.None && HasCommonSpelling(cell));

    private static bool HasCommonSpelling(RequestCell request) => request.Spelling is Spelling.Documented or Spelling.Unusual;

    private static EndpointCell[] GetEndpoints(ApplicationCell application) =>
    [
        .. from shape in Enum.GetValues<Shape>()
           from kind in Enum.GetValues<Kind>()
           from whenMissing in Enum.GetValues<WhenMissing>()
           from accepts in Enum.GetValues<Accepts>()
           from returns in Enum.GetValues<ReturnValue>()
           from body in Enum.GetValues<BodyModel>()
           let endpoint = new EndpointCell(application, "", shape, kind, whenMissing, accepts, returns, body)
           where CombinationRules.IsValid(endpoint)
           select endpoint,
    ];

    private static IEnumerable<RequestCell> GetRequests(EndpointCell endpoint, Carrier[] carriers) =>
        from entrance in Enum.GetValues<Entrance>()
        from carrier in carriers
        from spelling in Enum.GetValues<Spelling>()
        from secondCarrier in Carriers.SecondCarriers
        let request = new RequestCell(endpoint, entrance, carrier, spelling, secondCarrier)
        where CombinationRules.IsValid(request)
        select request;

    private static EndpointCell[] AssignNames(IEnumerable<EndpointCell> endpoints) =>
        [.. endpoints.Select((cell, index) => cell with { Name = $"Item{index:000}" })];

    private T[] PickOnePerKey<T, TKey>(IEnumerable<T> cells, Func<T, TKey> key) =>
        [.. cells.GroupBy(key).Select(group => group.ElementAt(_random.Next(group.Count())))];

    private T[] Shuffle<T>(T[] cells)
    {
        T[] copy = [.. cells];
        _random.Shuffle(copy);
        return copy;
    }
}
