using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Reads the header <c>Idempotency-Key</c> of draft-ietf-httpapi-idempotency-key-header-07.</summary>
internal static class KeyHeader
{
    public const string Name = "Idempotency-Key";

    public const int MaxLength = 255;

    /// <summary>Said to a client whose key cannot be used.</summary>
    public const string Rule = "The header Idempotency-Key must be one value of 1 to 255 visible ASCII characters, for example a UUID.";

    /// <summary>The key; null if there is not exactly one that can be used.</summary>
    public static string? Find(HttpRequest request)
    {
        // The draft defines a string of RFC 9651, with quotes. Many clients send it without them, and it is the same key then.
        var values = request.Headers[Name];
        var key = values.ToString() is ['"', .., '"'] quoted ? quoted[1..^1] : values.ToString();
        return values.Count == 1 && key.Length is > 0 and <= MaxLength && !key.AsSpan().ContainsAnyExceptInRange('!', '~') ? key : null;
    }
}
