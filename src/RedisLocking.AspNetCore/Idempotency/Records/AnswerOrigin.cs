namespace RedisLocking.AspNetCore.Idempotency;

/// <summary>Says which endpoint gave a stored answer, and to which request. Answers of the second release have no origin.</summary>
/// <param name="Application">See <see cref="IdempotencyOptions.Application"/>.</param>
/// <param name="Endpoint">Tells the endpoint from others with the same route.</param>
/// <param name="Content">The <see cref="ContentDigest"/> of the request, in Base64.</param>
internal sealed record AnswerOrigin(string Application, string Endpoint, string Content)
{
    private const string Prefix = ":origin ";

    /// <summary>The origin is stored as the name of a header without a value, because the second release skips such a header.</summary>
    public string ToHeaderName() => $"{Prefix}{Uri.EscapeDataString(Application)} {Uri.EscapeDataString(Endpoint)} {Content}";

    /// <summary>Returns null for an ordinary header.</summary>
    public static AnswerOrigin? FromHeaderName(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && name.Split(' ') is [_, var application, var endpoint, var content]
            ? new(Uri.UnescapeDataString(application), Uri.UnescapeDataString(endpoint), content)
            : null;
}
