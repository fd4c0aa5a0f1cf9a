namespace RedisLocking;

/// <summary>
/// Provides the fencing token of a request. <c>HttpContext.Features.Get&lt;IFencingTokenFeature&gt;()</c> returns null if the request has no token. A
/// newer request can overtake this one after the middleware's check, so the handler should store the token with its data and reject a lower token in
/// the same transaction.
/// </summary>
public interface IFencingTokenFeature
{
    /// <summary>Gets the fencing token.</summary>
    FencingToken Token { get; }

    /// <summary>Gets the resource that the token applies to: the <c>Fencing-Resource</c> header, or the path if the header is absent.</summary>
    string Resource { get; }
}
