using System.Globalization;
using System.Text.Json;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Net.Http.Headers;
using RedisLocking.AspNetCore.Optimistic;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>Maps <c>/v1/kv/{key}</c>, which reads and changes a value. The <c>ETag</c> is the version of the value.</summary>
internal static class ValueEndpoints
{
    private static readonly RequestHeader IfMatchHeader = new(HeaderNames.IfMatch, "The ETag of the value that was read, or an asterisk for any value.");
    private static readonly RequestHeader IfNoneMatchHeader = new(
        HeaderNames.IfNoneMatch, "Instead of If-Match: an asterisk, if the value must not exist yet.");
    private static readonly RequestHeader LeaseHeader = new(
        RequestedLifetime.LeaseHeader, "Instead of ttl: the handle of a lease. The value is deleted when that lease ends.");

    public static void MapValues(this IEndpointRouteBuilder api)
    {
        var routes = api.MapGroup("").WithTags("Values").WithMetadata(HistoryProblems.ConflictDescription, HistoryProblems.GoneDescription);
        routes.MapGet("/kv/{**key}", FindAsync).WithName("getValue").RequireAuthorization(Scopes.StoreRead).WithMetadata(new QueryNames("revision"))
            .WithSummary("Reads the current value, or the value at a revision.")
            .WithDescription("The `ETag` header contains the version. Send it in `If-Match` to change the value.")
            .WithMetadata(CreateETagMetadata(StatusCodes.Status200OK, StatusCodes.Status304NotModified))
            .Produces<JsonElement>().Produces(StatusCodes.Status304NotModified)
            .ProducesProblems(StatusCodes.Status400BadRequest, StatusCodes.Status404NotFound, StatusCodes.Status409Conflict, StatusCodes.Status410Gone);
        routes.MapPut("/kv/{**key}", PutAsync).WithName("putValue").RequireAuthorization(Scopes.Store)
            .WithMetadata(new RequestSizeLimitAttribute(StoreLimits.MaxValueBytes), new QueryNames("ttl"))
            .WithSummary("Writes a value, if it has not changed since it was read.")
            .WithDescription("Requires the `If-Match` or `If-None-Match` header.")
            .WithMetadata(
                IfMatchHeader, IfNoneMatchHeader, LeaseHeader,
                CreateETagMetadata(StatusCodes.Status201Created, StatusCodes.Status204NoContent, StatusCodes.Status412PreconditionFailed))
            .Accepts<JsonElement>("application/json")
            .Produces(StatusCodes.Status201Created).Produces(StatusCodes.Status204NoContent)
            .ProducesProblems(
                StatusCodes.Status400BadRequest, StatusCodes.Status410Gone, StatusCodes.Status412PreconditionFailed, StatusCodes.Status413PayloadTooLarge,
                StatusCodes.Status415UnsupportedMediaType, StatusCodes.Status428PreconditionRequired, StatusCodes.Status507InsufficientStorage);
        routes.MapDelete("/kv/{**key}", DeleteAsync).WithName("deleteValue").RequireAuthorization(Scopes.Store)
            .WithSummary("Deletes a value, if it has not changed since it was read.")
            .WithDescription("Requires the `If-Match` header.")
            .WithMetadata(IfMatchHeader, CreateETagMetadata(StatusCodes.Status412PreconditionFailed))
            .Produces(StatusCodes.Status204NoContent)
            .ProducesProblems(StatusCodes.Status400BadRequest, StatusCodes.Status412PreconditionFailed, StatusCodes.Status428PreconditionRequired);
    }

    private static async Task<IResult> FindAsync(HttpContext context, RequestedKey requested, IVersionedStore store, BodyMemory memory, long? revision = null)
    {
        if (!context.User.CanAccessValue(requested.Key))
            return ServiceProblems.NameNotAllowed();

        // The size of the value is unknown until it's read, so reserve the maximum. For a small value, release the reservation before sending.
        var reservation = await memory.ReserveResponseAsync(context, StoreLimits.MaxValueBytes);
        StoredEntry? found;
        if (revision is null)
            found = await ReadAsync(store, requested.Key, context.RequestAborted);
        else
            found = await ReadAsOfAsync(store, requested.Key, revision.Value, context.RequestAborted);

        var isLarge = found is { Value.Length: > BodyMemory.SmallBodySize };
        if (!isLarge)
            reservation.Dispose();
        return found is { } entry
            ? TypedResults.Bytes(entry.Value, "application/json", entityTag: CreateETag(entry.Version))
            : ServiceProblems.NoValue();
    }

    private static async Task<StoredEntry?> ReadAsync(IVersionedStore store, string key, CancellationToken cancellationToken)
    {
        var reply = await store.ExecuteAsync(new TransactionRequest([], [Operation.Get(key)], []), cancellationToken);
        return reply.Replies[0].Entry;
    }

    private static async Task<StoredEntry?> ReadAsOfAsync(IVersionedStore store, string key, long revision, CancellationToken cancellationToken)
    {
        if (revision is < 0 or > StoreLimits.MaxNumber)
            throw ProblemException.BadRequest("revision must be the revision of a change, or a time in microseconds since 1970.");
        var entries = await HistoryProblems.RunAsync(() => store.History.ReadAsync([key], revision, cancellationToken));
        return entries[0];
    }

    private static async Task<IResult> PutAsync(HttpContext context, RequestedKey requested, IVersionedStore store, BodyMemory memory, string? ttl = null)
    {
        var key = requested.Key;
        if (!context.User.CanAccessValue(key))
            return ServiceProblems.NameNotAllowed();
        var condition = await Precondition.ReadForPutAsync(context, key);
        var lifetime = RequestedLifetime.Read(context, ttl);
        var body = await JsonRequestBody.ReadBytesAsync(context);
        if (body is null)
            throw ProblemException.BadRequest("The body must be JSON, but it is empty.");

        var put = CreatePut(key, StoredJson.Validate(body.Value), lifetime);
        var reply = await ExecuteIfAsync(store, condition, put, context.RequestAborted);
        if (!reply.Succeeded)
            return await CreateStaleResponseAsync(context, store, memory, key);

        var entry = reply.Replies[0].Entry!;
        context.Response.GetTypedHeaders().ETag = CreateETag(entry.Version);
        var isCreated = entry.Version == entry.CreateRevision;
        return isCreated ? TypedResults.Created() : TypedResults.NoContent();
    }

    private static async Task<IResult> DeleteAsync(HttpContext context, RequestedKey requested, IVersionedStore store, BodyMemory memory)
    {
        if (!context.User.CanAccessValue(requested.Key))
            return ServiceProblems.NameNotAllowed();
        var condition = await Precondition.ReadForDeleteAsync(context, requested.Key);
        var reply = await ExecuteIfAsync(store, condition, Operation.Delete(requested.Key), context.RequestAborted);
        if (!reply.Succeeded)
            return await CreateStaleResponseAsync(context, store, memory, requested.Key);
        return TypedResults.NoContent();
    }

    /// <summary>Changes a value if the condition is true.</summary>
    private static ValueTask<TransactionReply> ExecuteIfAsync(
        IVersionedStore store, Comparison condition, Operation change, CancellationToken cancellationToken)
    {
        var transaction = new TransactionRequest([condition], [change], []);
        return RequestedLifetime.CommitAsync(() => store.ExecuteAsync(transaction, cancellationToken));
    }

    /// <summary>Creates the 412 response for a failed condition, with the current version of the value.</summary>
    private static async Task<ProblemHttpResult> CreateStaleResponseAsync(HttpContext context, IVersionedStore store, BodyMemory memory, string key)
    {
        // Read the version in a separate call, because the reply also contains the entire value. If the read were part of the write transaction, the
        // value would bypass the memory budget, and Redis would store it in its record of that transaction's result.
        using var reservation = await memory.ReserveResponseAsync(context, StoreLimits.MaxValueBytes);
        var current = await ReadAsync(store, key, context.RequestAborted);
        var version = current?.Version ?? 0;
        if (version > 0)
            context.Response.GetTypedHeaders().ETag = CreateETag(version);
        return ETags.HasForeignTag(context.Request) ? ServiceProblems.ForeignTag(version) : ServiceProblems.Stale(version);
    }

    private static Operation CreatePut(string key, ReadOnlyMemory<byte> value, Lifetime? lifetime)
    {
        try
        {
            return Operation.Put(key, value, expectedVersion: null, lifetime);
        }
        catch (ArgumentException exception)
        {
            throw ProblemException.BadRequest(exception);
        }
    }

    private static ResponseHeader CreateETagMetadata(params int[] statuses) =>
        new(HeaderNames.ETag, "The version of the value, in quotes, for If-Match.", statuses);

    private static EntityTagHeaderValue CreateETag(long version) => new(string.Create(CultureInfo.InvariantCulture, $"\"{version}\""));
}
