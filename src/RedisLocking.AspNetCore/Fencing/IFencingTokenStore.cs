namespace RedisLocking;

/// <summary>
/// Stores the highest fencing token of each resource for <c>UseFencingTokens</c>. If no store is registered, each process stores the tokens in
/// memory. If the application runs in multiple processes, register a store that uses a database.
/// </summary>
public interface IFencingTokenStore
{
    /// <summary>Stores the token unless a higher token is already stored for the resource. The implementation must be atomic.</summary>
    /// <param name="resource">The request's <c>Fencing-Resource</c> header, or its path if the header is absent.</param>
    /// <param name="token">The request's fencing token.</param>
    /// <param name="cancellationToken">A token that is canceled when the client disconnects.</param>
    /// <returns>False if a higher token is already stored, in which case the request is rejected; otherwise, true.</returns>
    ValueTask<bool> TryAdvanceAsync(string resource, FencingToken token, CancellationToken cancellationToken);
}
