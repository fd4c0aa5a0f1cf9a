using System.Reflection;

namespace RedisLocking.Server.Problems;

/// <summary>Defines the machine-readable problem codes. A code is the last segment of a problem's <c>type</c>.</summary>
internal static class ProblemCodes
{
    public const string BadRequest = "bad-request";
    public const string Compacted = "compacted";
    public const string Conflict = "conflict";
    public const string Exhausted = "exhausted";
    public const string Forbidden = "forbidden";
    public const string IdempotencyMismatch = "idempotency-mismatch";
    public const string LeaseGone = "lease-gone";
    public const string NoHistory = "no-history";
    public const string NotComparable = "not-comparable";
    public const string NotFound = "not-found";
    public const string NotRetryable = "not-retryable";
    public const string NotRunnable = "not-runnable";
    public const string OtherKind = "other-kind";
    public const string OutOfRange = "out-of-range";
    public const string PreconditionRequired = "precondition-required";
    public const string RequestInProgress = "request-in-progress";
    public const string Stale = "stale";
    public const string StoreFull = "store-full";
    public const string TooManyRequests = "too-many-requests";
    public const string Unauthorized = "unauthorized";
    public const string Unavailable = "unavailable";

    /// <summary>Returns all codes.</summary>
    public static IEnumerable<string> GetAll() => typeof(ProblemCodes).GetFields(BindingFlags.Public | BindingFlags.Static)
        .Where(field => field.IsLiteral)
        .Select(field => (string)field.GetRawConstantValue()!);

    public static string GetTypeUri(string code) => $"urn:redislocking:problem:{code}";

    /// <summary>Returns the detail for an error response from ASP.NET Core, which has none.</summary>
    public static string? GetDefaultDetail(int status) => status switch
    {
        StatusCodes.Status400BadRequest => "A value in the query or in a header has the wrong type. The allowed values are in /openapi/v1.json.",
        StatusCodes.Status401Unauthorized => "Send an API key: Authorization: Bearer KEY.",
        StatusCodes.Status403Forbidden => "The API key does not allow this operation.",
        StatusCodes.Status415UnsupportedMediaType => "The body must be JSON: send Content-Type: application/json (curl --json does).",
        StatusCodes.Status429TooManyRequests => "The request rate limit was exceeded. Wait before you retry.",
        _ => null,
    };

    /// <summary>Returns the code for an error response from ASP.NET Core.</summary>
    public static string FromStatus(int status) => status switch
    {
        StatusCodes.Status401Unauthorized => Unauthorized,
        StatusCodes.Status403Forbidden => Forbidden,
        StatusCodes.Status404NotFound => NotFound,
        StatusCodes.Status412PreconditionFailed => Stale,
        StatusCodes.Status429TooManyRequests => TooManyRequests,
        StatusCodes.Status503ServiceUnavailable => Unavailable,
        _ => BadRequest,
    };
}
