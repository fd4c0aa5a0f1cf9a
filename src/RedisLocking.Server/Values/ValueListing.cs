using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Bodies;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary><c>GET /v1/kv</c>: lists values.</summary>
internal static class ValueListing
{
    // A page ends after about 1 MB, and its last value may have as much.
    private const int MostBytes = 2 * StoreLimits.MaxValueBytes;

    public static void MapValueListing(this IEndpointRouteBuilder api) =>
        api.MapGet("/kv", ListAsync).WithName("listValues").WithTags("Values").RequireAuthorization(Scopes.StoreRead).WithMetadata(new QueryNames("prefix", "group", "key", "after", "size"))
            .WithSummary("Lists the values with a prefix, or those of a group.")
            .WithDescription("The values come in the order of the bytes of their keys. The first listing builds an index, which takes longer the more keys the store has.")
            .Produces<ValuePageAnswer>().Problems(StatusCodes.Status400BadRequest, StatusCodes.Status507InsufficientStorage);

    private static async Task<IResult> ListAsync(HttpContext context, [AsParameters] RangeOfValues values, IVersionedStore store, BodyMemory memory, string? after = null, int size = 100)
    {
        if (size is < 1 or > StoreLimits.MaxOperations)
            throw ProblemException.BadRequest($"size must be from 1 to {StoreLimits.MaxOperations}; it is {size}.");
        var range = values.For(context.User);
        await memory.EnterAnswerAsync(context, MostBytes);
        while (true)
        {
            var page = await ReadAsync(store, range, after, size, context.RequestAborted);
            var visible = page.Entries.Where(entry => context.User.MayUseValue(entry.Key)).Select(ValueAnswer.Of).ToList();

            // The key of a value that the caller may not use must not become the next position. So a page without others is skipped.
            if (visible.Count == 0 && page.HasMore)
            {
                after = page.Entries[^1].Key;
                continue;
            }

            return TypedResults.Ok(new ValuePageAnswer(visible, context.User.IsLimited() ? null : page.Count, page.HasMore ? visible[^1].Key : null, page.Revision));
        }
    }

    private static async Task<RangeReply> ReadAsync(IVersionedStore store, KeyRange range, string? after, int size, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ReadRangeAsync(new RangeRequest(range, after, size), cancellationToken);
        }
        catch (ArgumentException mistake)
        {
            // The position belongs to another range, or the values are in several hash slots of a Cluster.
            throw ProblemException.BadRequest(mistake);
        }
    }
}

/// <summary>A page of values, in the order of the bytes of their keys.</summary>
/// <param name="Values">The values.</param>
/// <param name="Count">How many values there are with the prefix or in the group. Null for an API key with prefixes.</param>
/// <param name="Next">The <c>after</c> of the next page. Null at the end.</param>
/// <param name="Revision">The revision at which the page was read. To follow the changes after a listing, use that of its first page.</param>
internal sealed record ValuePageAnswer(IReadOnlyList<ValueAnswer> Values, long? Count, string? Next, long Revision);

/// <summary>A value with its key, version and revisions.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Version">The version, for <c>If-Match</c>. A key never has the same version twice.</param>
/// <param name="CreateRevision">The revision of the transaction that created it.</param>
/// <param name="ModifyRevision">The revision of the transaction that changed it last.</param>
internal sealed record ValueAnswer(string Key, StoredJson Value, long Version, long CreateRevision, long ModifyRevision)
{
    public static ValueAnswer Of(StoredEntry entry) => new(entry.Key, new StoredJson(entry.Value), entry.Version, entry.CreateRevision, entry.ModifyRevision);
}
