namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Identifies the endpoint and the request that produced a stored response. Responses in the legacy format have no origin.</summary>
/// <param name="Application">See <see cref="IdempotencyOptions.Application"/>.</param>
/// <param name="Endpoint">The name that distinguishes the endpoint from other endpoints with the same route.</param>
/// <param name="RequestDigest">The <see cref="ContentDigest"/> of the request, in Base64.</param>
internal sealed record ResponseOrigin(string Application, string Endpoint, string RequestDigest)
{
    private const string Prefix = ":origin ";

    /// <summary>Encodes the origin as the name of a header without a value, because versions that don't support origins skip such a header.</summary>
    public string ToHeaderName() => $"{Prefix}{Uri.EscapeDataString(Application)} {Uri.EscapeDataString(Endpoint)} {RequestDigest}";

    /// <summary>Decodes a name of the form <c>:origin Application Endpoint Digest</c>, or returns null for an ordinary header.</summary>
    public static ResponseOrigin? FromHeaderName(string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal))
            return null;
        if (name.Split(' ') is not [_, var application, var endpoint, var digest])
            return null;

        return new ResponseOrigin(Uri.UnescapeDataString(application), Uri.UnescapeDataString(endpoint), digest);
    }
}
