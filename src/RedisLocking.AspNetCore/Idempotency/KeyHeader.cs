using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Reads the <c>Idempotency-Key</c> header, as defined in draft-ietf-httpapi-idempotency-key-header-07.</summary>
internal static class KeyHeader
{
    public const string Name = "Idempotency-Key";

    public const int MaxLength = 255;

    /// <summary>The error message for a request that lacks a required key.</summary>
    public const string MissingMessage =
        "The Idempotency-Key header is required. Send a unique value, such as a UUID, with each new request, and the same value when you retry it.";

    /// <summary>The error message for a request whose key is invalid.</summary>
    public const string InvalidMessage = "The Idempotency-Key header must be one value of 1 to 255 visible ASCII characters, such as a UUID.";

    /// <summary>Returns the key, or null unless the request has exactly one valid key.</summary>
    public static string? Find(HttpRequest request)
    {
        var values = request.Headers[Name];
        if (values.Count != 1)
            return null;

        // The draft defines the value as a quoted string (RFC 9651). Many clients omit the quotes, so both forms identify the same key.
        var value = values.ToString();
        var key = value is ['"', .., '"'] ? value[1..^1] : value;
        var isValid = key.Length is > 0 and <= MaxLength && !key.AsSpan().ContainsAnyExceptInRange('!', '~');
        return isValid ? key : null;
    }
}
