namespace RedisLocking;

/// <summary>Defines the names of the HTTP headers that carry a fencing token.</summary>
public static class FencingHeaders
{
    /// <summary>The <c>Fencing-Token</c> header, which contains the token as a decimal integer.</summary>
    public const string Token = "Fencing-Token";

    /// <summary>The <c>Fencing-Resource</c> header, which identifies the token's lock in a format that the sender and receiver agree on.</summary>
    public const string Resource = "Fencing-Resource";
}
