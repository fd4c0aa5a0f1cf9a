using Microsoft.OpenApi;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.ApiDescription;

/// <summary>Describes each response: when it is sent, its problem types and its headers.</summary>
internal static class ResponseDetails
{
    public static void Add(OpenApiResponse response, int status, IList<object> metadata)
    {
        var ownText = metadata.OfType<ProblemText>().LastOrDefault(problem => problem.Status == status)?.Text;
        response.Description = ownText ?? Of(status) ?? response.Description;

        // Only the usual conflict, a held lock, ends with time.
        if (status is 429 or 503 || (status == 409 && ownText is null))
            AddHeader(response, "Retry-After", JsonSchemaType.Integer, "After how many seconds to ask again.");
        foreach (var header in metadata.OfType<ResponseHeader>().Where(header => header.Statuses.Contains(status)))
            AddHeader(response, header.Name, JsonSchemaType.String, header.Description);
    }

    private static string? Of(int status) => status switch
    {
        400 => "`bad-request`: something in the request is not allowed. `detail` says what, and what is.",
        401 => "`unauthorized`: there is no API key in the request, or it is unknown.",
        403 => "`forbidden`: the API key lacks the scope or the prefix.",
        404 => "`not-found`: there is none.",
        409 => "`conflict`: somebody else held the lock for the whole wait. `request-in-progress`: the first request with this Idempotency-Key is not answered yet.",
        410 => "`lease-gone`: the lease has ended. Somebody else may hold the lock.",
        412 => "`stale`: the value was changed. `version` is what it has now.",
        413 => "`bad-request`: the body is too large.",
        415 => "`bad-request`: the body is not `application/json`.",
        422 => "`idempotency-mismatch`: the Idempotency-Key was used for another request. `other-kind`: the lock is held as another kind of lock.",
        428 => "`precondition-required`: the header with the expected version is missing.",
        429 => "`too-many-requests`: more requests are sent, or wait, than are allowed.",
        503 => "`unavailable`: the store did not answer, or the service is stopping. `detail` says whether the request may have been carried out. `store-full`: Redis has no room for a lock.",
        507 => "`store-full`: Redis has no room for what the request would add. Nothing was changed. `detail` has the cause and the cure.",
        _ => null,
    };

    private static void AddHeader(OpenApiResponse response, string name, JsonSchemaType type, string description)
    {
        response.Headers ??= new Dictionary<string, IOpenApiHeader>(StringComparer.Ordinal);
        response.Headers[name] = new OpenApiHeader { Description = description, Schema = new OpenApiSchema { Type = type } };
    }
}
