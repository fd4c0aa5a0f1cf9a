using Microsoft.AspNetCore.Http.HttpResults;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Sequences;

/// <summary>Maps <c>/v1/sequences/{name}</c>, which issues unique numbers. The query can specify the range.</summary>
internal static class SequenceEndpoints
{
    private const string ExpectedSetBody = "a JSON object with next, an integer, or range, an object with minimum, maximum and cycle";
    private const string ExpectedAddBody = "a JSON object with add, an integer, or return, an object with first and optionally count";

    public static void MapSequences(this IEndpointRouteBuilder api)
    {
        var routes = api.MapGroup("").WithTags("Sequences").WithMetadata(new QueryNames("minimum", "maximum", "cycle"))
            .AddEndpointFilter(HandleRangeMismatchAsync)
            .WithMetadata(
                new ProblemDescription(
                    StatusCodes.Status409Conflict, "`exhausted`: the sequence has too few numbers left. `out-of-range`: the sequence would leave its range."));
        routes.MapGet("/sequences/{**name}", PeekAsync).WithName("peekSequence").RequireAuthorization(Scopes.StoreRead)
            .WithSummary("Returns the next number without taking it.").Produces<SequenceAnswer>().ProducesProblems(StatusCodes.Status400BadRequest);
        routes.MapPost("/sequences/{**name}", NextAsync).WithName("takeNumbers").RequireAuthorization(Scopes.Store)
            .WithSummary("Takes the next numbers.")
            .WithDescription("This operation isn't idempotent. A retry takes different numbers.")
            .Accepts<NextBody>(isOptional: true, "application/json").Produces<RangeAnswer>()
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status415UnsupportedMediaType,
                StatusCodes.Status507InsufficientStorage);
        routes.MapPut("/sequences/{**name}", SetAsync).WithName("setSequence").RequireAuthorization(Scopes.Store)
            .WithSummary("Sets the next number or the range.").Accepts<SetBody>("application/json").Produces<SequenceAnswer>()
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status415UnsupportedMediaType,
                StatusCodes.Status507InsufficientStorage);
        routes.MapPatch("/sequences/{**name}", AddAsync).WithName("moveSequence").RequireAuthorization(Scopes.Store)
            .WithSummary("Moves a sequence forward or backward, or returns unused numbers.").Accepts<AddBody>("application/json").Produces<SequenceAnswer>()
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status409Conflict, StatusCodes.Status413PayloadTooLarge, StatusCodes.Status415UnsupportedMediaType,
                StatusCodes.Status507InsufficientStorage);
    }

    private static async Task<IResult> PeekAsync(HttpContext context, RequestedSequence requested, [AsParameters] RangeQuery range, IVersionedStore store)
    {
        if (!context.User.CanAccess(requested.Name))
            return ServiceProblems.NameNotAllowed();
        var next = await store.Sequence(requested.Name, range.ToOptions()).PeekAsync(context.RequestAborted);
        return TypedResults.Ok(new SequenceAnswer(requested.Name, next));
    }

    private static async Task<IResult> NextAsync(HttpContext context, RequestedSequence requested, [AsParameters] RangeQuery range, IVersionedStore store)
    {
        if (!context.User.CanAccess(requested.Name))
            return ServiceProblems.NameNotAllowed();
        var sequence = store.Sequence(requested.Name, range.ToOptions());
        var body = await JsonRequestBody.ReadAsync(context, SequencesJson.Default.NextBody, "a JSON object, optionally with count, an integer");
        try
        {
            var taken = await sequence.NextAsync(body?.Count ?? 1, context.RequestAborted);
            return TypedResults.Ok(new RangeAnswer(requested.Name, taken.First, taken.Last, taken.Count));
        }
        catch (SequenceExhaustedException exhausted)
        {
            return ServiceProblems.Exhausted(exhausted.Left);
        }
        catch (ArgumentOutOfRangeException)
        {
            throw ProblemException.BadRequest("count must be 1 or more. For a cycling sequence, it must not exceed the size of the range.");
        }
    }

    private static async Task<IResult> SetAsync(HttpContext context, RequestedSequence requested, [AsParameters] RangeQuery range, IVersionedStore store)
    {
        if (!context.User.CanAccess(requested.Name))
            return ServiceProblems.NameNotAllowed();
        var sequence = store.Sequence(requested.Name, range.ToOptions());
        var body = await JsonRequestBody.ReadRequiredAsync(context, SequencesJson.Default.SetBody, ExpectedSetBody);
        if (body is { Range: { } newRange, Next: null })
            return await SetRangeAsync(context, requested, store, newRange);
        if (body is not { Next: { } next, Range: null })
            throw ProblemException.BadRequest($"The body must be {ExpectedSetBody}.");
        try
        {
            await sequence.SetAsync(next, context.RequestAborted);
            return TypedResults.Ok(new SequenceAnswer(requested.Name, next));
        }
        catch (ArgumentOutOfRangeException exception)
        {
            throw ProblemException.BadRequest(exception);
        }
    }

    private static async Task<Ok<SequenceAnswer>> SetRangeAsync(HttpContext context, RequestedSequence requested, IVersionedStore store, RangeBody range)
    {
        // The body replaces the stored range, so a range in the query isn't applied.
        var sequence = store.Sequence(requested.Name);
        var options = RangeQuery.ToOptions(range.Minimum, range.Maximum, range.Cycle);
        await sequence.SetRangeAsync(options, context.RequestAborted);
        var next = await sequence.PeekAsync(context.RequestAborted);
        return TypedResults.Ok(new SequenceAnswer(requested.Name, next));
    }

    private static async Task<IResult> AddAsync(HttpContext context, RequestedSequence requested, [AsParameters] RangeQuery range, IVersionedStore store)
    {
        if (!context.User.CanAccess(requested.Name))
            return ServiceProblems.NameNotAllowed();
        var sequence = store.Sequence(requested.Name, range.ToOptions());
        var body = await JsonRequestBody.ReadRequiredAsync(context, SequencesJson.Default.AddBody, ExpectedAddBody);
        if (body is { Return: { } unused, Add: null })
            return await ReturnAsync(context, requested, sequence, unused);
        if (body is not { Add: { } add, Return: null })
            throw ProblemException.BadRequest($"The body must be {ExpectedAddBody}.");
        try
        {
            var next = await sequence.AddAsync(add, context.RequestAborted);
            return TypedResults.Ok(new SequenceAnswer(requested.Name, next));
        }
        catch (ArgumentOutOfRangeException exception)
        {
            throw new ProblemException(StatusCodes.Status409Conflict, ProblemCodes.OutOfRange, ProblemException.GetMessageWithoutParameter(exception));
        }
    }

    private static async Task<IResult> ReturnAsync(HttpContext context, RequestedSequence requested, ISequence sequence, ReturnBody unused)
    {
        if (unused is not { First: >= 0, Count: null or > 0 })
            throw ProblemException.BadRequest("return.first must be 0 or more, and return.count must be 1 or more.");
        var numbers = new SequenceRange(unused.First, unused.Count ?? 1, sequence.Options);
        var isReturned = await sequence.TryReturnAsync(numbers, context.RequestAborted);
        return isReturned ? TypedResults.Ok(new SequenceAnswer(requested.Name, unused.First)) : ServiceProblems.NumbersNotReturned();
    }

    private static async ValueTask<object?> HandleRangeMismatchAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        try
        {
            return await next(context);
        }
        catch (SequenceRangeException exception)
        {
            return ServiceProblems.RangeMismatch(exception.Range);
        }
    }
}
