using Microsoft.OpenApi;
using RedisLocking.Server.Names;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.ApiDescription;

/// <summary>Adds the description, problem types and headers of a response to the OpenAPI document.</summary>
internal static class ResponseDetails
{
    public static void Add(OpenApiResponse response, int status, IList<object> metadata)
    {
        var customText = metadata.OfType<ProblemDescription>().LastOrDefault(problem => problem.Status == status)?.Text;
        response.Description = customText ?? GetDefaultDescription(status) ?? response.Description;

        // A 409 has a Retry-After header only if it has the default meaning, a held lock, which resolves over time.
        var isLockConflict = status == 409 && customText is null;
        if (status is 429 or 503 || isLockConflict)
            AddHeader(response, "Retry-After", JsonSchemaType.Integer, "The number of seconds to wait before retrying.");
        foreach (var header in metadata.OfType<ResponseHeader>().Where(header => header.Statuses.Contains(status)))
            AddHeader(response, header.Name, JsonSchemaType.String, header.Description);
    }

    private static string? GetDefaultDescription(int status) => status switch
    {
        400 => "`bad-request`: the request is invalid. `detail` describes the error and the allowed values.",
        401 => "`unauthorized`: the API key is missing or unknown.",
        403 => "`forbidden`: the API key doesn't have the required scope or prefix.",
        404 => "`not-found`: the resource doesn't exist.",
        409 =>
            "`conflict`: another caller held the lock for the entire wait. "
            + "`request-in-progress`: the first request with this Idempotency-Key is still in progress.",
        410 => "`lease-gone`: the lease is no longer valid. Another caller might hold the lock.",
        412 => "`stale`: the value was changed. `version` contains its current version.",
        413 => "`bad-request`: the body is too large.",
        415 => "`bad-request`: the body is not `application/json`.",
        422 => "`idempotency-mismatch`: the Idempotency-Key was used for a different request. `other-kind`: the lock is held as a different lock type.",
        428 => "`precondition-required`: the header with the expected version is missing.",
        429 => "`too-many-requests`: the limit for the request rate or for waiting requests was exceeded.",
        503 =>
            "`unavailable`: the store didn't respond, or the service is shutting down. `detail` indicates whether the request might have been applied. "
            + "`store-full`: Redis has no memory for a lock.",
        507 => "`store-full`: Redis has no memory for the data that the request would add. Nothing was changed. `detail` describes the cause and the fix.",
        _ => null,
    };

    private static void AddHeader(OpenApiResponse response, string name, JsonSchemaType type, string description)
    {
        response.Headers ??= new Dictionary<string, IOpenApiHeader>(StringComparer.Ordinal);
        response.Headers[name] = new OpenApiHeader { Description = description, Schema = new OpenApiSchema { Type = type } };
    }
}
